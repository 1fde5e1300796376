//! Commands and the Rust library keep messages and passwords from those who should not have them.

use crate::consuming::Shell;

#[test]
fn not_everybody_can_read_an_export() {
    let shell = Shell::new(&[]);
    let export = "umask 022 && plimsoll export --output lines && stat -c %a lines";
    assert_eq!(shell.ok(export), "600\n");
    assert_eq!(shell.ok(&format!("chmod 644 lines && {export}")), "600\n");
    assert_eq!(shell.ok(&format!("chmod 640 lines && {export}")), "640\n");
}

#[test]
fn a_command_of_exec_does_not_get_the_password() {
    let shell = Shell::new(&[]);
    for verb in ["consume --count 1", "queue work q --count 1"] {
        let printed = shell.ok(&format!("PLIMSOLL_PASSWORD=horse OTHER=kept plimsoll {verb} --exec env"));
        assert!(printed.contains("OTHER=kept") && !printed.contains("horse"), "{printed}");
    }
    let nested = "PLIMSOLL_PASSWORD=horse plimsoll consume --count 1 --exec 'plimsoll pub --user anna again'";
    shell.ends(nested, 1, "does not get PLIMSOLL_PASSWORD, so use --password-file");
}
