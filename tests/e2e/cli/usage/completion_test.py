"""Shell completion scripts, checked with whichever shells are installed."""

import shutil
import subprocess
import unittest

from tests.support import harness


def completed(*words):
    """Returns bash's completions for the last word."""
    script = harness.call("completion", "bash")[1]
    script += """
        COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1))
        _duckduckgoose
        printf "%s\\n" "${COMPREPLY[@]}"
    """
    done = subprocess.run(["bash", "-uc", script, "bash", "duckduckgoose", *words], text=True,
                          capture_output=True, timeout=harness.LIMIT, check=True)
    return done.stdout.split()


class Bash(unittest.TestCase):
    def test_completes_commands_and_node_options_as_the_first_word(self):
        self.assertEqual(completed("sta"), ["status"])
        self.assertIn("--port", completed("--"))
        self.assertIn("demo", completed(""))

    def test_completes_the_options_of_a_command(self):
        self.assertEqual(completed("status", "--"),
                         ["--all", "--name", "--elector", "--node", "--secret-file", "--insecure",
                          "--timeout", "--json", "--quiet", "--help"])
        self.assertEqual(completed("status", "--j"), ["--json"])

    def test_completes_commands_after_help(self):
        self.assertEqual(completed("help", "han"), ["handover"])

    def test_completes_argument_values_from_fixed_choices_or_directories(self):
        self.assertEqual(completed("--log-format", "l"), ["logfmt"])
        self.assertEqual(completed("completion", "z"), ["zsh"])
        self.assertEqual(completed("reset", "--data", "/us"), ["/usr"])
        self.assertEqual(completed("--port", ""), [])


class Others(unittest.TestCase):
    def check(self, shell):
        if shutil.which(shell) is None:
            self.skipTest(f"{shell} is not installed")
        script = harness.call("completion", shell)[1]
        subprocess.run([shell, "-n"], input=script, text=True, check=True,
                       timeout=harness.LIMIT)

    def test_zsh_script_has_valid_syntax(self):
        self.check("zsh")

    def test_fish_script_has_valid_syntax(self):
        self.check("fish")

    def test_unsupported_shell_is_refused(self):
        code, out, err = harness.call("completion", "csh")
        self.assertEqual((code, out), (harness.USAGE, ""))
        self.assertIn("bash, zsh or fish", err)


class Version(unittest.TestCase):
    def test_prints_the_release_protocol_and_state_file_versions(self):
        code, out, _ = harness.call("version")
        self.assertEqual(code, 0)
        self.assertRegex(
            out, r"^duckduckgoose \d+\.\d+\.\d+(\+[\d.]+)? \(protocol 1 to 2, record format 2\)\n$")


if __name__ == "__main__":
    harness.main()
