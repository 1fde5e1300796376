use super::*;
use std::cell::Cell;
use std::future::pending;
use tokio::time::sleep;

const SECOND: Duration = Duration::from_secs(1);

fn refusal(text: &str) -> Error {
    Error::AlreadyExists { path: "a".into(), source: text.into() }
}

/// Returns how long a short put takes, and how often it is sent. `times`: of each attempt; the last one holds for all
/// further ones.
async fn put(pace: &Pace, times: &[Duration]) -> (Duration, usize) {
    let (begun, sent) = (Instant::now(), Cell::new(0));
    let send = |_| {
        let time = times[sent.replace(sent.get() + 1).min(times.len() - 1)];
        async move {
            sleep(time).await;
            Ok(())
        }
    };
    pace.run(Kind::ShortPut, 0, send).await.unwrap();
    (begun.elapsed(), sent.get())
}

#[tokio::test(start_paused = true)]
async fn a_lost_request_costs_a_second_also_after_a_slow_one() {
    let (pace, never, soon) = (Pace::new(), 1000 * SECOND, SECOND / 20);
    for _ in 0..SAMPLES {
        assert_eq!(put(&pace, &[soon]).await, (soon, 1));
    }
    assert_eq!(put(&pace, &[20 * SECOND, never]).await.0, 20 * SECOND);
    for _ in 0..2 * SAMPLES {
        assert_eq!(put(&pace, &[never, soon]).await, (SECOND + soon, 2));
    }
    assert_eq!(put(&pace, &[never, never, soon]).await, (3 * SECOND + soon, 3));
}

#[tokio::test(start_paused = true)]
async fn a_slow_store_gets_no_repeats_once_it_is_known() {
    let (pace, slow) = (Pace::new(), 5 * SECOND);
    assert_eq!(put(&pace, &[slow]).await, (slow, 3));
    for _ in 0..2 * SAMPLES {
        assert_eq!(put(&pace, &[slow]).await, (slow, 1));
    }
    assert_eq!(put(&pace, &[1000 * SECOND, slow]).await, (3 * slow, 2));
    sleep(SAMPLE_AGE_MAX).await;
    assert_eq!(put(&pace, &[1000 * SECOND, SECOND / 2]).await, (SECOND + SECOND / 2, 2));
}

#[tokio::test(start_paused = true)]
async fn repeats_leave_a_slow_line_to_the_first_attempts() {
    const BYTES: usize = 1 << 20;
    const STEP: usize = BYTES / 64;
    // Those that use the line take turns. It needs 6.4 s for one upload.
    let (pace, line) = (Pace::new(), &tokio::sync::Mutex::new(()));
    let send = |_| async move {
        for _ in 0..BYTES / STEP {
            let _turn = line.lock().await;
            sleep(SECOND / 10).await;
        }
        Ok(())
    };
    let alone = 4 * 64 * SECOND / 10;
    for limit in [alone + alone / 5, alone] {
        let begun = Instant::now();
        futures::future::try_join_all((0..4).map(|_| pace.run(Kind::of_put(BYTES), BYTES, send))).await.unwrap();
        assert!(begun.elapsed() <= limit, "{:?}", begun.elapsed());
    }
}

#[tokio::test(start_paused = true)]
async fn a_reply_that_keeps_coming_is_not_repeated() {
    let send = |attempt: Attempt| async move {
        assert!(!attempt.is_repeat);
        for _ in 0..20 {
            sleep(SECOND / 2).await;
            attempt.progress();
        }
        Ok(())
    };
    Pace::new().run(Kind::Get, 0, send).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_conflict_with_the_first_attempt_is_no_answer_but_a_refusal_is() {
    let meets_first = |attempt: Attempt| async move {
        if attempt.is_repeat {
            return Err(refusal("status code: 409 Conflict"));
        }
        sleep(10 * SECOND).await;
        Ok(())
    };
    Pace::new().run(Kind::ShortPut, 0, meets_first).await.unwrap();
    let meets_fence = |attempt: Attempt| async move {
        if attempt.is_repeat { Err::<(), _>(refusal("status code: 412 Precondition Failed")) } else { pending().await }
    };
    assert!(matches!(Pace::new().run(Kind::ShortPut, 0, meets_fence).await, Err(Error::AlreadyExists { .. })));
}
