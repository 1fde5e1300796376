//! The web page, used in a browser as a person uses it, and attacked as another web site would.

use plimsoll_client::{Client, Level, Options, Outcome, Publication};
use plimsoll_tests::broker::Connection;
use plimsoll_tests::web::{Browser, broker_with_page, get, request};

/// A shop: orders with a group that is behind, mails with a worker that hangs and with dead letters.
fn shop(address: &str) -> Connection {
    let mut client = Client::connect(address, Options::default()).unwrap();
    for topic in ["orders", "quiet"] {
        client.create(topic).unwrap();
    }
    client.create_with("mails", &[("max-deliveries", "1".to_owned())]).unwrap();
    for n in 0..300 {
        let (value, key) = (format!("order {n} <b>&amp;</b>"), format!("customer-{}", n % 7));
        let order = Publication { key: Some(key.as_bytes()), ..Publication::new(value.as_bytes()) };
        assert!(matches!(client.publish(Some("orders"), Level::Durable, &order).unwrap(), Outcome::Stored { .. }));
    }
    client.seek(Some("orders"), "billing", plimsoll_client::SeekTo::Offset(120)).unwrap();
    for n in 0..6 {
        client.store(Some("mails"), Level::Durable, &Publication::new(format!("mail {n}").as_bytes())).unwrap();
    }
    client.reserve(Some("mails"), "send", 3, 0, 60_000, false).unwrap();
    for offset in 0..3 {
        client.abort(Some("mails"), "send", offset, 0).unwrap();
    }
    let mut worker = Connection::open(address);
    assert_eq!(worker.ask("RESERVE @mails send 2 10000 600000"), "MSG 3 mail 3");
    worker
}

#[test]
fn an_operator_finds_and_mends_what_is_wrong() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let _worker = shop(broker.address());
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    let mut browser = Browser::open(&format!("http://{page}/"), 1400);

    // The overview shows who is behind.
    browser.wait_for_text("orders / billing");
    browser.wait_for_text("180 messages behind");
    browser.wait_for_text("Published");
    browser.picture("overview");
    fits(&mut browser);

    // Reset a group. The dialog says in numbers what will happen.
    browser.click("orders");
    browser.wait_for_text("customer-6");
    browser.picture("topic");
    fits(&mut browser);
    browser.click("Reset");
    browser.wait_for_text("120 messages will be delivered again.");
    browser.picture("reset");
    browser.press("Escape");
    browser.wait_for("!document.querySelector('dialog[open]')");
    assert_eq!(client.groups(Some("orders")).unwrap()[0].committed, 120, "nothing was confirmed");
    browser.click("Reset");
    browser.click("Reset");
    browser.wait_for_text("billing continues at offset 0.");
    assert_eq!(client.groups(Some("orders")).unwrap()[0].committed, 0);
    let line = broker.wait_for_line("OPERATOR ");
    assert!(line.contains(" operation=seek topic=orders group=billing committed=0"), "{line}");

    // Pause it, and let it go on.
    browser.click("Pause");
    browser.wait_for_text("They can still acknowledge what they have.");
    browser.click("Pause");
    browser.wait_for_text("billing is paused.");
    assert!(client.groups(Some("orders")).unwrap()[0].paused);
    browser.click("Resume");
    browser.wait_for_text("billing gets messages again.");
    assert!(!client.groups(Some("orders")).unwrap()[0].paused);

    // Search by text. What is in a message is shown as text, never as HTML.
    browser.fill("With text", "order 299 ");
    browser.press("Enter");
    browser.wait_for_text("Found 1 message. Searched 300 of 300.");
    browser.wait_for_text("order 299 <b>&amp;</b>");

    // Publish a test message.
    browser.fill("Message", "a test");
    browser.click("Publish");
    browser.wait_for_text("The message is durable, at offset 300.");

    // Take a message from a worker that hangs.
    browser.click("All topics");
    browser.click("mails");
    browser.click("Who has what");
    browser.wait_for_text("127.0.0.1:");
    browser.wait_for_text("Take away");
    browser.picture("queue");
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

/// Nothing is cut off, and nothing must be scrolled sideways, on a phone either.
#[track_caller]
fn fits(browser: &mut Browser) {
    for width in [400, 1400] {
        browser.look(width, false);
        let wide = browser.value("document.documentElement.scrollWidth").as_u64().unwrap();
        assert!(wide <= u64::from(width), "{wide} pixels are needed in a window of {width}");
    }
}

#[test]
fn dead_letters_come_back_or_are_discarded() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let _worker = shop(broker.address());
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    let mut browser = Browser::open(&format!("http://{page}/#topic/mails"), 1400);
    browser.wait_for_text("Dead letters");

    browser.click("Who has what");
    browser.click("Take away");
    browser.wait_for_text("1 message is taken from ");
    browser.click("Take away");
    browser.wait_for_text("Offset 3 was taken away.");

    browser.fill("Only with text", "mail 1");
    browser.press("Enter");
    browser.wait_for_text("1 dead letter.");
    browser.picture("letters");
    browser.click("Publish again");
    browser.wait_for_text("All groups of the topic get them.");
    browser.click("Publish again");
    browser.wait_for_text("1 dead letter came back to mails.");
    assert_eq!(client.status(Some("mails")).unwrap().durable, 7);

    browser.fill("Only with text", "");
    browser.value("document.activeElement.value = ''");
    browser.press("Enter");
    browser.click("Discard");
    browser.wait_for_text("will be marked as done, and nobody gets them again.");
    browser.value("document.getElementById('dialog-yes').click()");
    browser.wait_for_text("discarded.");
    browser.wait_for_text("0 dead letters.");
    assert_eq!(client.status(Some("mails")).unwrap().durable, 7, "discarding publishes nothing");
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

#[test]
fn the_page_shows_copies() {
    let (data, copy) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let copy = copy.path().to_str().unwrap();
    let (broker, page) = broker_with_page(data.path(), &["--copy", copy]);
    broker.wait_for_line("COPIES needed=2 complete=2");
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    client.create("orders").unwrap();
    client.store(Some("orders"), Level::Replicated, &Publication::new(b"an order")).unwrap();

    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for_text(copy);
    browser.wait_for_text("replicated 1");
    browser.picture("copies");
    fits(&mut browser);
    assert!(browser.errors().is_empty(), "{:?}", browser.errors());
}

/// The keyboard reaches everything, and the focus stays when the numbers change.
#[test]
fn the_page_works_without_a_mouse() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let _worker = shop(broker.address());
    let mut browser = Browser::open(&format!("http://{page}/"), 400);
    browser.wait_for_text("orders / billing");
    let focused = "document.activeElement.innerText";
    for _ in 0..30 {
        browser.press("Tab");
        if browser.value(focused) == "orders" {
            break;
        }
    }
    assert_eq!(browser.value(focused), "orders");
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    client.store(Some("orders"), Level::Durable, &Publication::new(b"one more")).unwrap();
    browser.wait_for_text("181 messages behind");
    assert_eq!(browser.value(focused), "orders", "the list was drawn again");
    browser.press("Enter");
    browser.wait_for_text("Publish a test message");
}

#[test]
fn other_web_sites_can_do_nothing() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut c = Connection::open(broker.address());
    assert_eq!(c.ask("PUB DURABLE x"), "OK 0 DURABLE");
    let json = ("Content-Type", "application/json");
    let publish = r#"{"topic":"default","value":"y"}"#;
    let post = |headers: &[(&str, &str)]| request(&page, "POST /api/publish", headers, publish).0;
    assert_eq!(post(&[json, ("Origin", "http://evil.example")]), 403);
    assert_eq!(post(&[("Content-Type", "text/plain")]), 415);
    assert_eq!(post(&[json, ("Host", "evil.example")]), 403);
    assert_eq!(request(&page, "GET /status.json", &[("Host", "evil.example")], "").0, 403);
    assert_eq!(request(&page, "GET /api/publish", &[json], publish).0, 405);
    assert_eq!(request(&page, "OPTIONS /api/publish", &[("Origin", "http://evil.example")], "").0, 403);
    let (_, head, _) = request(&page, "GET /", &[], "");
    assert!(head.contains("content-security-policy: default-src 'none'; script-src 'self'"), "{head}");
    assert!(!head.contains("access-control"), "{head}");
    let own = format!("http://{page}");
    assert_eq!(post(&[json, ("Origin", own.as_str())]), 200);
    assert!(get(&page, "/metrics").contains("plimsoll_topic_durable_offset{topic=\"default\"} 2"));
    // A mistake is explained in one sentence.
    let (status, _, body) =
        request(&page, "POST /api/seek", &[json], r#"{"topic":"default","group":"g","to":"there"}"#);
    assert_eq!(status, 400);
    assert!(body.contains("is not start, end, an offset, or time="), "{body}");
}

#[test]
fn a_path_is_shown_as_text_and_a_lost_reply_is_no_success() {
    let dir = tempfile::tempdir().unwrap();
    let name = r#"My Disk <b>"é"=100%20\"#;
    let (broker, page) =
        broker_with_page(&dir.path().join("data"), &["--copy", dir.path().join(name).to_str().unwrap()]);
    let mut browser = Browser::open(&format!("http://{page}/"), 1400);
    browser.wait_for_text(name);
    browser.picture("copy");
    fits(&mut browser);

    browser.click("default");
    browser.fill("Message", "once");
    browser.value(
        "{ const button = [...document.querySelectorAll('main button')].at(-1); button.click(); button.click() }",
    );
    browser.wait_for_text("The message is durable, at offset 0.");

    browser.value("fetch = async () => new Response('<h1>Please sign in</h1>')");
    browser.fill("Message", "lost");
    browser.click("Publish");
    browser.wait_for_text("may or may not have been carried out");
    browser.picture("lost");
    assert!(!browser.text().contains("The message is durable"));
    assert_eq!(browser.value("document.querySelector('textarea').value"), "lost");
    assert_eq!(broker.read_all(None), [b"once"]);
}
