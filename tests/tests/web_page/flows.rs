//! Flows on the page.

use super::fits;
use crate::job_defaults::says;
use plimsoll_tests::web::{Browser, broker_with_page};

#[test]
fn the_page_names_the_failed_job_of_a_flow_and_lets_it_go_on() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut browser = Browser::open(&format!("http://{page}/#flows"), 1400);
    browser.wait_for_text("There is no flow.");
    for words in [
        "topic create pages",
        "topic create books",
        "queue create render @pages",
        "flow open <b>book</b> @books",
        "pub @pages --flow <b>book</b> one",
        "flow close <b>book</b>",
        "queue cancel render @pages 0",
    ] {
        says(broker.address(), words);
    }
    browser.wait_for_text("Failed: pages 0:0 (cancelled)");
    browser.wait_for_text("<b>book</b>");
    browser.picture("flows");
    fits(&mut browser);
    browser.value("location.hash = ''");
    browser.wait_for_text("Failed flow");
    browser.value("location.hash = '#flows'");
    browser.click("Go on anyway");
    browser.click("Go on");
    browser.wait_for_text("books 0:0");
    browser.click("Delete");
    browser.click("Delete");
    browser.wait_for_text("There is no flow.");
    assert_eq!(browser.errors(), Vec::<String>::new());
}
