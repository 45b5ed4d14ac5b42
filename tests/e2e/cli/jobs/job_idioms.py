"""Common idioms from backup and maintenance scripts, which job_idioms_test.py runs."""

import dataclasses
import enum

CRON, TERMINAL = "cron", "terminal"
CTRL_C, CTRL_Z = "\x03", "\x1a"


class Until(enum.Enum):
    """Conditions, other than output text, that the simulated user can wait for."""

    SHELL = "the shell prompts for the next command"
    NO_ECHO = "the terminal's echo is off"
    STOPPED = "the process in ~/pid and the leader of its group are stopped"


@dataclasses.dataclass(frozen=True)
class Idiom:
    """A script, and the way in which a user starts it."""

    script: str  # The contents of ./job, without the shebang.
    shows: str  # Part of the output under flock, which proves that the idiom itself works.
    line: str = "guard ./job"  # `guard` is either flock or `only`.
    shebang: str = "#!/bin/bash\n"
    places: tuple[str, ...] = (CRON, TERMINAL)
    dialogue: tuple[tuple[str | Until, str], ...] = ()  # What the user waits for and then types.


@dataclasses.dataclass(frozen=True)
class Difference:
    """How an idiom behaves differently under `only`. A field is None if it matches flock."""

    phrase: str  # The manual explains the difference with these words.
    output: str | None = None  # A regular expression for the entire output.
    codes: list[int] | None = None
    files: dict[str, str] | None = None
    dialogue: tuple[tuple[str | Until, str], ...] | None = None


def interactive(script: str, shows: str, *dialogue: tuple[str | Until, str], **more: str) -> Idiom:
    return Idiom(script, shows, places=(TERMINAL,), dialogue=dialogue, **more)


POSIX = "#!/bin/sh\n"
# One process both prints and blocks, so a signal cannot arrive between two commands.
WORK = "echo working >progress; tail -f progress"
ASK = "echo 'Which database?'; read -r name; echo \"dumping $name\""
ASK_SECRET = """stty -echo </dev/tty; echo Password: >/dev/tty; read -r secret </dev/tty
    stty echo </dev/tty; echo "$secret" >key; echo accepted"""
FG = (Until.SHELL, ""), (Until.STOPPED, "fg\n"), ("\nguard", "sales\n")
AFTER_EXIT = "while kill -0 $$ 2>/dev/null; do sleep 0.05; done"

IDIOMS = {
    # Logging and pipelines
    "log with tee": Idiom("exec > >(tee -a log) 2>&1; seq 300; echo failed >&2", "300\nfailed"),
    "slow log filter": Idiom(
        f"exec > >({AFTER_EXIT}; sleep 0.2; sed 's/^/backup: /' | tee log); echo done; exit 3",
        "backup: done"),
    "checksum beside an archive": Idiom(
        "seq 9999 | tee >(cksum >sum) | gzip -n >dump.gz; gzip -t dump.gz && echo good", "good"),
    "compare two listings": Idiom("diff <(seq 3) <(seq 4)", "> 4"),
    "log through a named pipe": Idiom(
        "mkfifo pipe; tee log <pipe & exec >pipe; rm pipe; echo done", "done", shebang=POSIX),
    "print the log only on failure": Idiom(
        "exec 3>&1 >log 2>&1; trap 'cat log >&3' ERR; echo 'disk full' >&2; false", "disk full"),
    "pipefail": Idiom(
        "set -eo pipefail; trap 'echo ${PIPESTATUS[*]}' ERR; (exit 4) | gzip -n >dump.gz", "4 0"),
    "SIGPIPE inside": Idiom("yes | head -1; echo ${PIPESTATUS[*]}", "141 0"),
    "SIGPIPE outside": Idiom("exec yes", "141",
                             "{ guard ./job; echo $? >code; } | head -1; cat code"),
    "output into a pipe": Idiom("seq 3; [ -t 1 ] || echo piped", "piped", "guard ./job | cat"),
    "separate logs": Idiom("echo out; echo err >&2", "err\nout",
                           "guard ./job >>out 2>>err; cat err out"),
    "large output": Idiom("seq 50000; seq 50000 >&2", "50000\n1\n"),
    "no final newline": Idiom("printf 'caf\\351\\tdone'", "done"),

    # Exit codes and traps
    "clean up on exit": Idiom(
        "set -e; dir=$(mktemp -d ./tmp.XXXXXX); trap 'rm -r $dir; echo cleaned' EXIT; false",
        "cleaned", shebang=POSIX),
    "temporary failure": Idiom("echo once >>starts; cat starts; exit 75", "once"),
    "exit by SIGTERM": Idiom("echo once >>starts; cat starts; kill $$", "once"),
    "exit by SIGKILL": Idiom("echo once >>starts; cat starts; kill -KILL $$", "once"),
    "abort from a subshell": Idiom(
        "trap 'echo aborted; exit 9' TERM; (kill $$); echo continued", "aborted"),
    "kill 0 on exit": Idiom(
        "trap 'kill 0' EXIT; sleep 1000 & echo done", "done", shebang=POSIX),
    "kill 0 and survive": Idiom("trap '' TERM; kill 0; echo done", "done", places=(CRON,)),
    "kill the group by its ID": Idiom(
        "trap '' TERM; kill -- -$$ 2>/dev/null && echo group || echo 'no group'", "no group",
        places=(CRON,)),

    # Concurrency
    "background jobs": Idiom(
        "for n in 1 2 3; do (echo $n >part$n; exit $n) & all+=($!); done\n"
        "for pid in ${all[*]}; do wait $pid; echo code $?; done", "code 3"),
    "stop a progress reporter": Idiom(
        "sleep 1000 & kill $!; wait $! 2>/dev/null; echo code $?", "code 143", shebang=POSIX),
    "xargs -P": Idiom("seq 6 | xargs -P 3 -I{} sh -c 'echo {} >part{}'; cat part*", "5\n6"),
    "timeout": Idiom("timeout 0.2 sleep 1000; echo code $?", "code 124"),
    "flock inside": Idiom(
        "exec 9>lock; flock -n 9 && echo locked; flock -n lock true || echo busy", "locked\nbusy"),
    "lock and PID files": Idiom(
        "set -C; mkdir lock; echo $$ >lock/pid; trap 'rm -r lock' EXIT\n"
        "kill -0 $(cat lock/pid) && echo alive", "alive", shebang=POSIX),
    "look for another copy": Idiom("pgrep -c -s 0 -x job", "1"),
    "start a daemon": Idiom(
        "nohup sh -c 'until [ -e go ]; do sleep 0.05; done; touch late' >/dev/null 2>&1 &\n"
        "echo started", "started", "guard ./job; touch go", places=(CRON,)),

    # What the script inherits
    "nice and ionice": Idiom(
        "nice; ionice; nice ionice -c3 ionice; cat /proc/self/oom_score_adj", "prio 6\nidle",
        "nice -n1 ionice -c2 -n6 guard ./job"),
    "ulimit and umask": Idiom("ulimit -Sn; ulimit -Hn; ulimit -f; umask; touch dump", "200\n",
                              "ulimit -Sn 200; ulimit -f 9000; umask 027; guard ./job"),
    "inherited descriptors": Idiom(
        "cat <&7; echo noted >&3; ls -l /proc/self/fd/ | grep -cE 'socket:|anon_inode:'",
        "listed\n0", "echo listed >list; guard ./job 3>>log 7<list"),
    "default signals": Idiom("grep -E 'Sig(Blk|Ign)' /proc/self/status", "SigIgn"),
    "ignored signals": Idiom("for it in INT QUIT USR1; do kill -$it $$; done; echo alive", "alive",
                             "(trap '' INT QUIT USR1; guard ./job)"),
    "ignored SIGPIPE": Idiom("yes 2>/dev/null | head -1; echo ${PIPESTATUS[*]}", "1 0",
                             "(trap '' PIPE; guard ./job)", places=(CRON,)),
    "nohup": Idiom("kill -HUP $$; echo alive", "alive", "nohup guard ./job >log 2>&1; cat log"),
    "working directory": Idiom('pwd; pwd -P; cd "$(dirname "$0")" && ls', "link\n",
                               "mkdir real; ln -s real link; cd link; guard ../job"),
    "arguments": Idiom("printf '<%s>' \"$0\" \"$@\"; echo", "<a b><><--help><--><*>",
                       "guard ./job 'a b' '' --help -- '*'"),
    "environment": Idiom("env | grep -v ^DUCK_ | sort", "TARGET=a b", "TARGET='a b' guard ./job"),
    "our variables": Idiom("echo ${!DUCK_*} end", "end", places=(CRON,)),
    "no shebang": Idiom("echo ${BASH_VERSION:+bash} done", "done", shebang=""),
    "detect a terminal": Idiom(
        "for n in 0 1 2; do [ -t $n ]; echo $n: $?; done; (: </dev/tty) 2>/dev/null; echo tty: $?",
        "tty: "),

    # Input
    "no input": Idiom("read -r line; echo code $?; wc -c", "code 1\n0", places=(CRON,)),
    "part of a file": Idiom("read -r line; echo job $line", "job 2\n3",
                            "seq 3 >list; { read -r header; guard ./job; cat; } <list"),
    "part of a pipe": Idiom("read -r line; echo job $line", "job 1\n2",
                            "seq 3 | { guard ./job; cat; }"),
    "large input": Idiom("gzip -n | gunzip | wc -l", "99999", "seq 99999 | guard ./job"),
    "here-document": Idiom("", "vacuumed", "guard sh <<END\necho vacuumed\nEND"),

    # Interactive use. Typed answers must not be valid commands: the shell runs any unread input.
    "read": interactive(ASK, "dumping sales", ("database?", "sales\n")),
    "read until Ctrl-D": interactive("echo Notes:; wc -l", "\n2", ("Notes:", "one\ntwo\n\x04")),
    "confirm with one key": interactive(
        "read -r -s -n1 -t 600 -p 'Continue? ' key; echo got $key", "got y", ("Continue? ", "y")),
    "prompt beside piped input": interactive(
        "echo 'Restore?' >/dev/tty; read -r answer </dev/tty; echo got $answer; cat", "got sure\n1",
        ("Restore?", "sure\n"), line="seq 2 | guard ./job"),
    "password": interactive(ASK_SECRET, "Password:\naccepted", ("Password:", "secret\n")),
    "password for a program that catches signals": interactive(
        "exec openssl passwd -6 -salt salt", "$6$salt$", (Until.NO_ECHO, "secret\n")),
    "prompt in a pipeline": interactive(ASK, "dumping sales", ("database?", "sales\n"),
                                        line="guard ./job | cat"),
    "prompt with a time limit": interactive(ASK, "dumping sales", ("database?", "sales\n"),
                                            line="guard timeout --foreground 1h ./job"),
    "pager": interactive(
        "echo page; until [ -e go ]; do sleep 0.05; done", "got q", ("page", "q\n"),
        line="guard ./job | { head -1; read -r key </dev/tty; echo got $key; touch go; }"),
    "the caller reads afterwards": interactive(
        ASK, "got done", ("database?", "sales\n"), ("Next?", "done\n"),
        line="sh -c 'guard ./job; echo Next\\?; read -r it; echo got $it'"),
    "Ctrl-C": interactive(f"{WORK}; echo continued", "working", ("working", CTRL_C)),
    "Ctrl-C with a trap": interactive(
        f"trap 'sleep 0.2; rm progress; echo cleaned; exit 130' INT; {WORK}", "cleaned",
        ("working", CTRL_C)),
    "Ctrl-C at a prompt": interactive(
        f"{ASK}; echo 'Sure?'; exec cat", "Sure?", ("database?", "sales\n"), ("Sure?", CTRL_C)),
    "Ctrl-C at a password prompt": interactive(ASK_SECRET, "Password:", ("Password:", CTRL_C)),
    "Ctrl-C ends a loop": interactive(WORK, "working", ("working", CTRL_C),
                                      line="for n in 1; do guard ./job; echo continued; done"),
    "Ctrl-Z": interactive(f"echo $$ >~/pid; {ASK}", "dumping sales", ("database?", CTRL_Z), *FG),
    "Ctrl-Z after a prompt": interactive(
        f"echo $$ >~/pid; {ASK}; {ASK}", "dumping sales", ("database?", "stock\n"),
        ("database?", CTRL_Z), *FG),
    "background": interactive("echo done; exit 3", "done", line="guard ./job & wait $!"),
    "background, then fg": interactive(f"echo $$ >~/pid; {ASK}", "dumping sales", *FG,
                                       line="guard ./job &"),
}

DIFFERENCES = {
    # Under flock, the signal also kills flock and cron's shell.
    "kill 0 and survive": Difference("own process group", codes=[0]),
    "kill the group by its ID": Difference("own process group", output="group\n"),
    "start a daemon": Difference(
        "are then killed", output="started\nduckduckgoose: .*background processes.*\n",
        files={"go": ""}),
    "ignored SIGPIPE": Difference("SIGPIPE", output="y\n141 0\n"),
    "our variables": Difference(
        "`DUCK_", output="DUCK_ATTEMPT DUCK_CAUSE DUCK_CLUSTER DUCK_ID DUCK_NAME DUCK_RUN_ID "
                         "DUCK_TOKEN end\n"),
    "Ctrl-Z": Difference("Ctrl-Z", output="Which database.\nsales\ndumping sales\n", codes=[0],
                         dialogue=(("database?", CTRL_Z), ("^Z", "sales\n"))),
    "Ctrl-Z after a prompt": Difference(
        "Ctrl-Z", codes=[0],
        output="Which database.\nstock\ndumping stock\n"
               "Which database.\nsales\ndumping sales\n",
        dialogue=(("database?", "stock\n"), ("database?", CTRL_Z), ("^Z", "sales\n"))),
}
# The test ignores the lines that `only` itself prints in a terminal.
STATUS_LINES = "status lines"
