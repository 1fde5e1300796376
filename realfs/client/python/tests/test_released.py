"""Programs that were written against a release keep working."""

import subprocess
import sys

from .support import Case


class Released(Case):
    def test_2dcbd70(self):
        # The program relies on the refusal of an empty value. docs/upgrades.md names the flag.
        self.start("--empty-values", "off")
        command = [sys.executable, "-W", "error", "-m", "tests.program_2dcbd70", self.address]
        result = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual((result.stderr, result.stdout, result.returncode), ("", "NO_TOPIC\nabcdefg\n", 0))
