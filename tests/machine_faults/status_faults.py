"""The faults and operator mistakes that status_rounds.py injects.

Each is a generator that breaks something, yields, and then repairs it. It yields the text that
`status --all` must print at that point, or None if only the observer's checks apply.
"""

import shutil
import time

from tests.packaging import machines
from tests.support import harness, namespaces

ADDRESS = "10.0.0.7"
GREEN = "nothing is wrong"
WEB, MAIL = "/etc/duckduckgoose/names.d/web", "/etc/duckduckgoose/names.d/mail"
WRITE_WEB = f"printf 'UNIT=nginx.service\\nDUCK_VIP={ADDRESS}@eth0\\n' >{WEB}"
WRITE_MAIL = f"echo 'CMD=exec mailer infinity' >{MAIL}"
# nginx stays enabled, as it would if the operator had missed the instruction to disable it.
SET_UP = f"""systemctl disable --now postgresql; systemctl stop nginx
{WRITE_WEB}; {WRITE_MAIL}; ln -s /bin/sleep /usr/local/bin/mailer
systemctl enable --now duckduckgoose@web duckduckgoose@mail"""
DROP_INS = "/etc/systemd/system/nginx.service.d"
RESTART = "systemctl restart duckduckgoose@web"
BREAK_NGINX = "echo 'listn 80;' >/etc/nginx/conf.d/x.conf"
MEND_NGINX = "rm /etc/nginx/conf.d/x.conf"
LASTS_S = 8  # Longer than the time that `status --all` is given to detect a fault.


class Faults:
    def __init__(self, chance, all_machines, observer):
        self._chance, self._all, self._observer = chance, all_machines, observer
        self._hurt = None

    def a_healthy_machine(self):
        return self._chance.choice([it for it in self._all if it is not self._hurt])

    def _holder(self):
        self._hurt, = harness.until("nginx is running", lambda: self._observer.places("nginx"))
        return self._hurt

    def _spares(self):
        holder = self._holder()
        return [it for it in self._all if it is not holder]

    def _spare(self):
        self._hurt = self._chance.choice(self._spares())
        return self._hurt

    def _everywhere(self, text):
        for it in self._all:
            it.call(text)

    @staticmethod
    def _last(seconds=LASTS_S):
        """Sleeps for a fixed time, so that the observer and the operator can see the fault."""
        time.sleep(seconds)

    def power_cut(self):
        victim = self._holder()
        namespaces.do(f"ip link set {victim.link} down")
        victim.cut_power()
        self._last()
        yield f"{victim.name}:4001"
        victim.start()
        victim.until_up()

    def all_links_cut(self):
        with machines.partitioned(*self._all):
            self._last()
            yield "NO GOOSE"

    def link_cut(self):
        victim = self._holder()
        with machines.partitioned(victim):
            self._last()
            yield f"{victim.name}:4001"

    def main_process_killed(self):
        self._holder().call("systemctl kill --signal=KILL --kill-whom=main duckduckgoose@web")
        self._last(3)
        yield None

    def main_process_killed_after_a_typo(self):
        """nginx must stop, even though a typo prevents the killed runner from restarting."""
        holder = self._holder()
        holder.call(f"echo DUCK_GRACE=3 >>{WEB}; kill -KILL $(systemctl show --value -p MainPID "
                    "duckduckgoose@web) $(pgrep --full '^ddg-runner run --name web')")
        harness.until(f"nginx has exited on machine {holder.name}",
                      lambda: holder not in self._observer.places("nginx"), 5)
        self._last()
        yield f"{holder.name}:4001 has a failed runner for web"
        holder.call(f"{WRITE_WEB}; {RESTART}")

    def enabled_and_never_started(self):
        self._everywhere("echo HOLD=yes >/etc/duckduckgoose/names.d/job; "
                         "systemctl enable duckduckgoose@job")
        self._last(6)
        yield "reports that job is down"
        self._everywhere("systemctl disable duckduckgoose@job")

    def interface_down_on_a_spare(self):
        spare = self._spare()
        spare.call("ip link add eth1 type veth peer name eth2; ip link set eth1 up; "
                   f"ip link set eth2 up; sed -i s/eth0/eth1/ {WEB}; {RESTART}; ip link del eth1")
        self._last(4)
        yield "eth1 is down or missing"
        spare.call(f"{WRITE_WEB}; {RESTART}")

    def one_address_for_two_services(self):
        spare = self._spare()
        spare.call(f"sed s/UNIT=.*/HOLD=yes/ {WEB} >{WEB}2; duckduckgoose cordon; "
                   "systemctl start duckduckgoose@web2")
        self._last(2)
        yield f"uses the virtual IP {ADDRESS} for both web and web2"
        spare.call("systemctl stop duckduckgoose@web2; duckduckgoose uncordon")

    def stop_hangs(self):
        holder = self._holder()
        holder.call(f"mkdir -p {DROP_INS}; printf '[Service]\\nExecStopPost=sleep 9\\n"
                    f"TimeoutStopSec=20\\n' >{DROP_INS}/x.conf; systemctl daemon-reload; "
                    "systemctl --no-block restart nginx")
        self._last(4)
        yield "nginx.service is not active"
        self._last(6)
        holder.call(f"rm {DROP_INS}/x.conf; systemctl daemon-reload")

    def runner_killed(self):
        self._holder().call("pkill --signal KILL --full '^ddg-runner run --name web'")
        self._last(3)
        yield None

    def node_killed(self):
        self._holder().call("systemctl kill --signal=KILL duckduckgoose")
        self._last(3)
        yield None

    def stopped_by_hand(self):
        self._holder().call("systemctl stop nginx")
        self._everywhere("systemctl start nginx")
        self._last(3)
        yield GREEN

    def restarted_by_hand(self):
        self._holder().call("for i in 1 2 3; do systemctl restart nginx; sleep 2; done")
        yield GREEN

    def nginx_broken_on_a_spare(self):
        spare = self._spare()
        spare.call(f"{BREAK_NGINX}; duckduckgoose handover --name web --no-verify {spare.name}")
        self._last()
        yield f"{spare.name}:4001 cannot run web"
        spare.call(MEND_NGINX)

    def nginx_broken_everywhere(self):
        holder = self._holder()
        self._everywhere(BREAK_NGINX)
        holder.call("systemctl restart nginx")
        self._last(2 * LASTS_S)
        yield "is the active machine for web, but the service is failing"
        self._everywhere(MEND_NGINX)

    def spares_broken_on_patch_day(self):
        """Once uncordoned, the healthy machine must not wait for a broken machine's backoff."""
        spares = self._spares()
        for it in spares:
            it.call(BREAK_NGINX)
        self._hurt.call("duckduckgoose cordon")
        self._last(3 * LASTS_S)
        yield "is the active machine for web, but the service is failing"
        self._hurt.call("duckduckgoose uncordon")
        harness.until("nginx responds at the VIP again", self._observer.is_served, LASTS_S)
        for it in spares:
            it.call(f"{MEND_NGINX}; {RESTART}")

    def start_hangs(self):
        holder = self._holder()
        holder.call(f"mkdir -p {DROP_INS}; printf '[Service]\\nExecStartPre=sleep 12\\n' "
                    f">{DROP_INS}/x.conf; systemctl daemon-reload; "
                    "systemctl --no-block restart nginx")
        self._last()
        yield ("is the active machine for web, but the service is still starting: "
               "nginx.service is not active yet")
        holder.call(f"rm {DROP_INS}/x.conf; systemctl daemon-reload")

    def unit_masked_on_a_spare(self):
        spare = self._spare()
        spare.call("systemctl mask nginx")
        self._last(4)
        yield "nginx.service is masked"
        spare.call("systemctl unmask nginx")

    def other_address(self):
        spare = self._spare()
        spare.call(f"sed -i s/{ADDRESS}/{ADDRESS}0/ {WEB}; {RESTART}; sleep 1; "
                   f"duckduckgoose handover --name web --to {spare.name}")
        self._last()
        yield f"{spare.name}:4001 has settings for service web (UNIT, virtual IP {ADDRESS}0"
        spare.call(f"{WRITE_WEB}; {RESTART}")

    def other_kind(self):
        spare = self._spare()
        spare.call(f"sed -i s/UNIT=.*/HOLD=yes/ {WEB}; {RESTART}")
        self._last(2)
        yield f"{spare.name}:4001 has settings for service web (HOLD=yes"
        spare.call(f"{WRITE_WEB}; {RESTART}")

    def other_port(self):
        spare = self._spare()
        spare.call(f"echo DUCK_PORT=4010 >>{WEB}; {RESTART}")
        self._last(2)
        yield f"{spare.name}:4001 runs web outside this cluster (with a different DUCK_PORT"
        spare.call(f"{WRITE_WEB}; {RESTART}")

    def other_spelling(self):
        spare = self._spare()
        spare.call(f"printf 'export unit = \"nginx\"\\r\\nDUCK_VIP={ADDRESS}/32@eth0 # web\\n"
                   f"DUCK_PRIORITY=50\\n' >{WEB}; {RESTART}")
        self._last(2)
        yield GREEN
        spare.call(f"{WRITE_WEB}; {RESTART}")

    def typo_and_reboot(self):
        spare = self._spare()
        spare.call(f"sed -i s/nginx/ngnix/ {WEB}")
        spare.reboot()
        self._last()
        yield f"{spare.name}:4001 has a failed runner for web: its runner rejected the"
        spare.call(f"systemctl stop nginx; {WRITE_WEB}; {RESTART}")

    def typo_everywhere(self):
        self._everywhere(f"echo DUCK_GRACE=3 >>{WEB}; {RESTART}")
        self._last()
        yield "reports that web is down"
        self._everywhere(f"{WRITE_WEB}; {RESTART}")

    def stopped_everywhere(self):
        self._everywhere("systemctl stop duckduckgoose@web")
        self._last()
        yield "systemctl start duckduckgoose@web"
        self._everywhere("systemctl start duckduckgoose@web")

    def last_runner_cordoned(self):
        spares = self._spares()
        for it in spares:
            it.call("systemctl stop duckduckgoose@web")
        self._hurt.call("duckduckgoose cordon")
        self._last(2)
        yield "is the only machine that can run web"
        self._hurt.call("duckduckgoose uncordon")
        self._everywhere("systemctl start duckduckgoose@web")

    def typo_of_the_node(self):
        holder = self._holder()
        holder.call("echo DUCK_EXPECT=three >>/etc/default/duckduckgoose; "
                    "systemctl restart duckduckgoose")
        self._last()
        yield f"{holder.name}:4001 refused the connection"
        holder.call("sed -i /three/d /etc/default/duckduckgoose; systemctl restart duckduckgoose")

    def package_removed_and_reboot(self):
        spare = self._spare()
        spare.call("dpkg --remove duckduckgoose")
        spare.reboot()
        self._last()
        yield f"{spare.name}:4001"
        spare.call("systemctl stop nginx; dpkg --install *.deb; systemctl enable --now "
                   "duckduckgoose duckduckgoose@web duckduckgoose@mail")

    def full_disk(self):
        victim = self._spare()
        memory = machines.DISKS / victim.name
        namespaces.do(f"mount -o remount,size={shutil.disk_usage(memory).used + 2**20} {memory}")
        victim.call("cat /dev/zero >/filling")
        yield f"{victim.name}:4001 has no space left"
        namespaces.do(f"mount -o remount,size=2g {memory}")
        victim.call("rm /filling")

    def command_goes_to_the_background(self):
        self._everywhere("printf '#!/bin/sh\\nsleep infinity &\\n' "
                         ">/usr/local/bin/other; chmod +x /usr/local/bin/other; "
                         f"echo CMD=other >{MAIL}; systemctl restart duckduckgoose@mail")
        self._last()
        yield "is the active machine for mail, but the service is failing"
        self._everywhere(f"{WRITE_MAIL}; systemctl restart duckduckgoose@mail")


NAMES = [it for it in vars(Faults) if not it.startswith(("_", "a_"))]
