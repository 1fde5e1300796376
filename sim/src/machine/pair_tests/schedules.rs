//! A schedule in a pair.

use super::*;

#[test]
fn p27_a_takeover_repeats_no_run_and_the_schedule_goes_on() {
    for (replicates_directly, steps) in
        [false, true].into_iter().flat_map(|mode| [99, 100, 101, 125].map(|n| (mode, n)))
    {
        let config = Config { replicates_directly, ..retaining(0) };
        let mut site = Site::new([config.clone(), config]);
        assert_eq!(site.ask(0, "CREATE @t dedup-sequences=0\n"), "CREATED t\n");
        assert!(site.ask(0, "SCHEDULE @t s set cron=*%20*%20*%20*%20*%20*\n").starts_with("SCHEDULE "));
        site.until(|all| all[0].now.wall_ms % 1000 < 20);
        (0..steps).for_each(|_| site.step());
        site.kill(0);
        site.until_serves(1);
        site.run_for_a_while();
        let jobs = site.ask(1, "READ @t 0 1000 0 META\n");
        let times = Vec::from_iter(jobs.split("h.plimsoll-schedule-time=").skip(1).map(|rest| rest.split('Z').next()));
        assert!(times.len() > 20 && times.is_sorted_by(|one, next| one < next), "{jobs}");
    }
}
