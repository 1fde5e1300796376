//! Schedules and priorities on the page.

use super::console::choose;
use super::fits;
use plimsoll_client::{Client, Options, Recurring, SeekTo};
use plimsoll_tests::web::{Browser, broker_with_page};

#[test]
fn the_page_sets_runs_pauses_and_deletes_a_schedule() {
    let data = tempfile::tempdir().unwrap();
    let (broker, page) = broker_with_page(data.path(), &[]);
    let mut client = Client::connect(broker.address(), Options::default()).unwrap();
    client.create("reports", &[("priorities", "3")]).unwrap();
    client.create_queue("reports", "write", SeekTo::Start, &[]).unwrap();
    let mut browser = Browser::open(&format!("http://{page}/#schedules"), 1400);
    browser.wait_for_text("There is no schedule.");

    browser.click("Create schedule");
    browser.fill("Name", "<b>nightly</b>");
    choose(&mut browser, "Topic", "reports");
    browser.fill("Cron pattern", "0 3 31 2 *");
    browser.fill("Time zone", "Europe/Berlin");
    browser.fill("Priority", "2");
    browser.click("Save");
    browser.wait_for_text("never matches");
    browser.picture("schedule-dialog");
    browser.fill("Cron pattern", "0 3 1 1 *");
    browser.click("Save");
    browser.wait_for_text("<b>nightly</b> runs at ");
    browser.click("Run now");
    browser.click("Run");
    browser.wait_for_text("The job is durable, at 2:0.");
    browser.click("Pause");
    browser.wait_for_text("Resume");
    assert!(client.all_schedules().unwrap()[0].is_paused);
    browser.click("Delete");
    browser.click("Delete");
    browser.wait_for_text("There is no schedule.");

    let mut often = Recurring::new("* * * * * *", b"x");
    often.skips_overlap = true;
    client.set_schedule("reports", "often", &often).unwrap();
    browser.wait_for_text("runs are skipped until work queue write has finished job 0:0");
    browser.picture("schedules");
    fits(&mut browser);
    browser.value("location.hash = '#queue/reports/write'");
    browser.wait_for_text("ready with priority 2");
    browser.picture("queue-with-priorities");
    fits(&mut browser);
    browser.value("location.hash = ''");
    browser.wait_for_text("Skipped runs");
    // The browser logs the refusal of the first pattern.
    assert!(matches!(&browser.errors()[..], [only] if only.contains("status of 400")));
}
