"""Runs a real Kubernetes API server and its etcd in this process's own namespaces.

The process looks like a pod with the service account from packaging/kubernetes-account.yml. It
needs root and the binaries in PROGRAMS. Debian packages only etcd; micromamba installs the others.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

from . import ROOT, harness, skips

PROGRAMS = "etcd", "kube-apiserver", "kubectl"
MANIFESTS = [ROOT / f"packaging/kubernetes-{it}.yml" for it in ("account", "service")]
INSTALLED = ROOT / "build/kubernetes"
ACCOUNT = pathlib.Path("/run/secrets/kubernetes.io/serviceaccount")
ADDRESS, PORT = "10.0.0.1", "6443"  # The API server refuses a loopback address.


def missing():
    return [it for it in PROGRAMS if shutil.which(it) is None]


def enter():
    """Re-executes this program in new network, mount and PID namespaces."""
    os.environ["PATH"] += f":{INSTALLED}/bin"
    if missing() and shutil.which("micromamba"):
        subprocess.run(["micromamba", "create", "--yes", "--quiet", f"--prefix={INSTALLED}",
                        "--channel=conda-forge", "kubernetes-server=1.34",
                        "kubernetes-client=1.34"], check=True)
    if missing():
        skips.skip_all(f"needs {' and '.join(missing())}")
    if os.environ.get("KUBERNETES_SERVICE_HOST") != ADDRESS:
        os.environ |= {"KUBERNETES_SERVICE_HOST": ADDRESS, "KUBERNETES_SERVICE_PORT": PORT}
        os.execvp("unshare", ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child",
                              "--mount-proc", *sys.orig_argv])
    subprocess.run(["mount", "-t", "tmpfs", "none", "/run"], check=True)
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    subprocess.run(["ip", "address", "add", ADDRESS, "dev", "lo"], check=True)


class ApiServer:
    """The server's processes die when this process exits, because it is PID 1 of the namespace."""

    def __init__(self):
        self.home = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        self.folder = pathlib.Path(self.home.name)
        keys = self.folder / "keys"
        keys.mkdir()
        subprocess.run(["openssl", "genrsa", "-out", keys / "accounts.key", "2048"], check=True,
                       stderr=subprocess.DEVNULL)
        (keys / "tokens").write_text("admin,admin,admin,system:masters\n", encoding="utf-8")
        self.start("etcd", f"--data-dir={self.folder}/etcd")
        self.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--cert-dir={keys}",
                   f"--bind-address={ADDRESS}", "--service-cluster-ip-range=10.96.0.0/16",
                   "--authorization-mode=RBAC", f"--token-auth-file={keys}/tokens",
                   "--service-account-issuer=https://kubernetes.default.svc",
                   f"--service-account-key-file={keys}/accounts.key",
                   f"--service-account-signing-key-file={keys}/accounts.key")
        harness.until("the API server is ready",
                      lambda: self.kubectl("get", "--raw", "/readyz", check=False) == "ok", 200)
        ACCOUNT.mkdir(parents=True)
        shutil.copy(keys / "apiserver.crt", ACCOUNT / "ca.crt")
        (ACCOUNT / "namespace").write_text("default", encoding="utf-8")
        self.kubectl("apply", *(f"--filename={it}" for it in MANIFESTS))
        (ACCOUNT / "token").write_text(self.kubectl("create", "token", "mail"), encoding="utf-8")

    def start(self, name, *words):
        with open(self.folder / f"{name}.log", "wb") as log:
            subprocess.Popen([name, *words], stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def kubectl(self, *words, check=True):
        """Runs kubectl as the cluster administrator and returns its stdout."""
        return subprocess.run(
            ["kubectl", f"--server=https://{ADDRESS}:{PORT}", "--token=admin",
             f"--certificate-authority={self.folder}/keys/apiserver.crt", *words], check=check,
            stdout=subprocess.PIPE, stderr=None if check else subprocess.DEVNULL, text=True).stdout
