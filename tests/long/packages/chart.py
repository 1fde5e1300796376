"""Installs the chart into a real kube-apiserver, and runs the pair that it describes.

    chart.py PACKAGES SCRATCH alone|pair      how the release begins

A release that begins as a pair runs with IPv6 only, and as OpenShift would run it.

No kubelet runs. The pods are containers in network namespaces, and this file restarts them as a StatefulSet would.
"""

import json
import os
import subprocess
import sys
import threading
import time
import urllib.error
import urllib.request
from pathlib import Path

from confluent_kafka import Consumer
from container import Container, run, wait_until

PACKAGES, SCRATCH = map(Path, sys.argv[1:3])
[CHART] = PACKAGES.glob("plimsoll-*.tgz")
[IMAGE] = PACKAGES.glob("plimsoll-[0-9]*-amd64.image.tar")
BEGINS_ALONE = sys.argv[3] == "alone"
IS_IPV6 = IS_OPENSHIFT = not BEGINS_ALONE
NETWORK = "fd00::" if IS_IPV6 else "10.0.0."
# This namespace has the bridge, and on it the DNS server, the store and the proxy.
BRIDGE = f"{NETWORK}1"
DOMAIN = "shop-pods.default.svc.cluster.local"
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


def in_background(name, *command):
    with open(SCRATCH / f"{name}.log", "w") as log:
        return subprocess.Popen([str(word) for word in command], stdout=log, stderr=log)


def succeeds(*command):
    return subprocess.run(command, capture_output=True).returncode == 0


def in_url(address):
    return f"[{address}]" if IS_IPV6 else address


def add_address(*ip, address, device):
    run(*ip, "address", "add", *([f"{address}/64", "nodad"] if IS_IPV6 else [f"{address}/24"]), "dev", device)


def offer_ipv6():
    add_address("ip", address=BRIDGE, device="bridge")
    store = os.environ["AWS_ENDPOINT"].removeprefix("http://")
    in_background("store", "socat", f"TCP6-LISTEN:9000,bind=[{BRIDGE}],reuseaddr,fork,nodelay", f"TCP4:{store},nodelay")
    os.environ["AWS_ENDPOINT"] = f"http://[{BRIDGE}]:9000"


def start_apiserver():
    key, tokens = SCRATCH / "accounts.pem", SCRATCH / "tokens"
    run("openssl", "genrsa", "-out", key)
    tokens.write_text("test,admin,1,system:masters\n")
    etcd = in_background("etcd", "etcd", "--data-dir", SCRATCH / "etcd")
    server = in_background(
        "apiserver", "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1",
        "--advertise-address=10.0.0.1", f"--cert-dir={SCRATCH}/apiserver", f"--token-auth-file={tokens}",
        f"--service-account-key-file={key}", f"--service-account-signing-key-file={key}",
        "--service-account-issuer=https://127.0.0.1", "--service-cluster-ip-range=10.96.0.0/24")
    os.environ["KUBECONFIG"] = str(SCRATCH / "kubeconfig")
    os.environ["HOME"] = str(SCRATCH)
    run("kubectl", "config", "set-cluster", "test", "--server=https://127.0.0.1:6443", "--insecure-skip-tls-verify")
    run("kubectl", "config", "set-credentials", "test", "--token=test")
    run("kubectl", "config", "set-context", "test", "--cluster=test", "--user=test")
    run("kubectl", "config", "use-context", "test")
    wait_until("the API server", lambda: succeeds("kubectl", "get", "namespace", "default"))
    run("kubectl", "label", "namespace", "default", "pod-security.kubernetes.io/warn=restricted")
    if IS_OPENSHIFT:
        add_api_of_openshift()
    return [server, etcd]


def add_api_of_openshift():
    name = "securitycontextconstraints.security.openshift.io"
    version = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}
    run("kubectl", "create", "--filename=-", input=json.dumps({
        "apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": name},
        "spec": {"group": "security.openshift.io", "scope": "Cluster", "versions": [version],
                 "names": {"kind": "SecurityContextConstraints", "plural": "securitycontextconstraints"}}}))
    wait_until("OpenShift's API", lambda: succeeds("kubectl", "get", name))


def user_of(template):
    """OpenShift refuses ids from outside the namespace's range, and fills in its own."""
    ids = template["securityContext"]
    if IS_OPENSHIFT:
        assert not ids.keys() & {"runAsUser", "runAsGroup", "fsGroup"}, ids
        return "1000650000:0"
    assert ids["fsGroup"] == ids["runAsGroup"], ids
    return "{runAsUser}:{runAsGroup}".format(**ids)


def install():
    """Returns the pair's StatefulSet and HAProxy's settings, as the API server has stored them."""
    image = "--set=image.repository=registry.example/plimsoll"
    pair = [image, "--set=secret=shop,pair.store=s3://plimsoll/chart,pair.credentials=store,exposeHttp=true",
            "--set-json=settings={\"retain-age\":\"7d\",\"queue-messages\":1000000}"]
    for name, values in [("alone", [image, "--set=insecure=true"]), ("shop", pair)]:
        run("helm", "lint", "--strict", CHART, *values)
        installed = subprocess.run(["helm", "install", name, CHART, *values], capture_output=True, text=True)
        assert installed.returncode == 0 and "PodSecurity" not in installed.stderr, installed.stderr
    for name, values, reason in [
        ("new", [], "image.repository"),
        ("new", [image], "insecure=true"),
        ("new", [*pair, "--set=pair.stor=x"], "stor"),
        ("new", [*pair, "--set=pair.store=file:///data/store"], "/pair/store"),
        ("new", [*pair, "--set=pair.store="], "set both"),
        ("new", [*pair, "--set=settings.data=/x"], "settings.data"),
        ("new", [*pair, "--set=settings.retain_age=1d"], "retain_age"),
        ("new", [*pair, "--set=volume.size=50GB"], "/volume/size"),
        ("shop", [image, "--set=insecure=true"], "keep pair.store"),
    ]:
        refused = subprocess.run(["helm", "upgrade", "--install", name, CHART, *values], capture_output=True, text=True)
        assert refused.returncode != 0 and reason in refused.stderr, (values, refused.stderr)
    run("helm", "upgrade", "alone", CHART, *pair, "--set=podLabels.team=shop,tlsSecret=other")
    # As Argo CD does it, without `lookup`.
    layout = run("helm", "template", "alone", CHART, image, "--set=insecure=true", "--show-only=templates/layout.yaml")
    refused = subprocess.run(["kubectl", "apply", "--filename=-"], input=layout, capture_output=True, text=True)
    assert refused.returncode != 0 and "immutable" in refused.stderr, refused.stderr
    brokers = json.loads(run("kubectl", "get", "statefulset", "shop", "--output=json"))
    proxy = json.loads(run("kubectl", "get", "configmap", "shop-proxy", "--output=json"))
    proxies = json.loads(run("kubectl", "get", "deployment", "shop-proxy", "--output=json"))["spec"]["template"]["spec"]
    assert user_of(proxies) == user_of(brokers["spec"]["template"]["spec"])
    assert proxies["containers"][0]["env"] == [
        {"name": "POD_IP", "valueFrom": {"fieldRef": {"apiVersion": "v1", "fieldPath": "status.podIP"}}}], proxies
    assert "--insecure" not in brokers["spec"]["template"]["spec"]["containers"][0]["args"]
    policy = json.loads(run("kubectl", "get", "networkpolicy", "alone", "--output=json"))
    assert [rule["ports"] for rule in policy["spec"]["ingress"] if "from" not in rule] == [
        [{"port": 7717, "protocol": "TCP"}, {"port": 7718, "protocol": "TCP"}]], policy
    print("the API server takes the chart, alone and as a pair")
    return brokers["spec"], proxy["data"]["haproxy.cfg"]


def make_secret():
    secret = SCRATCH / "secret"
    secret.mkdir()
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-subj", "/CN=shop",
        "-addext", f"subjectAltName=DNS:shop.default.svc,DNS:*.{DOMAIN}", "-addext", "basicConstraints=critical,CA:FALSE",
        "-keyout", secret / "tls.key", "-out", secret / "tls.crt", stderr=subprocess.DEVNULL)
    rights = ["--publish", "*", "--consume", "*", "--manage", "*"]
    run(os.environ["PLIMSOLL_BIN"], "user", "add", "shop", "--users", secret / "users", *rights, input="horse\n")
    return secret


class Pod:
    """Each start gets another IP address, as in Kubernetes."""

    addresses = {}

    def __init__(self, index, template, secret, dns):
        self.name, self.dns, self.last_byte = f"shop-{index}", dns, 10 + 100 * index
        [self.spec] = template["containers"]
        run("ip", "netns", "add", self.name)
        run("ip", "link", "add", self.name, "type", "veth", "peer", "name", "eth0", "netns", self.name)
        run("ip", "link", "set", self.name, "master", "bridge", "up")
        for device in ["lo", "eth0"]:
            run("ip", "-n", self.name, "link", "set", device, "up")
        files = {f"/secret/{file.name}": file.read_text() for file in secret.iterdir()}
        files["/etc/resolv.conf"] = f"nameserver {BRIDGE}\n"
        user = user_of(template)
        store = {name: value for name, value in os.environ.items() if name.startswith("AWS_")}
        self.container = Container(IMAGE, SCRATCH, user=user, read_only=True, files=files, network=self.name, environment=store)

    def start(self):
        self.last_byte += 1
        Pod.addresses[self.name] = f"{NETWORK}{self.last_byte}"
        run("ip", "-n", self.name, "address", "flush", "dev", "eth0", "scope", "global")
        add_address("ip", "-n", self.name, address=Pod.addresses[self.name], device="eth0")
        records = [f"{address} {name}.{DOMAIN}\n" for name, address in Pod.addresses.items()]
        (SCRATCH / "records").write_text("".join([*records, f"{BRIDGE} shop.default.svc\n"]))
        run("kill", "-HUP", self.dns.pid)
        self.container.start([argument.replace("$(POD_NAME)", self.name) for argument in self.spec["args"]])

    def stop(self):
        self.container.execute(*self.spec["lifecycle"]["preStop"]["exec"]["command"])
        self.container.stop()

    def answers(self, path):
        assert self.container.process.poll() is None, self.container.output()
        try:
            return HTTP.open(f"http://{in_url(Pod.addresses[self.name])}:7718{path}", timeout=1).status == 200
        except (urllib.error.URLError, OSError):
            return False

    def wait_until_ready(self):
        for probe in ["readinessProbe", "livenessProbe"]:
            wait_until(f"the {probe} of {self.name}", lambda probe=probe: self.answers(self.spec[probe]["httpGet"]["path"]))


class Shop(threading.Thread):
    """Publishes numbered orders through the service, with the default settings of `pub --retry`."""

    def __init__(self, secret):
        super().__init__(daemon=True)
        self.count, self.longest_wait, self.goes_on = 0, 0.0, True
        self.command = [os.environ["PLIMSOLL_BIN"], "pub", "--retry", "--address", "shop.default.svc:7717", "--user", "shop",
                        "--ca", secret / "tls.crt"]

    def run(self):
        while self.goes_on:
            began = time.monotonic()
            run(*self.command, "--id", self.count, self.count, env={"PLIMSOLL_PASSWORD": "horse"})
            self.longest_wait = max(self.longest_wait, time.monotonic() - began)
            self.count += 1
            time.sleep(0.1)

    def wait_for_progress(self):
        before = self.count
        wait_until("more orders", lambda: self.count > before + 3 or not self.is_alive(), 120)
        assert self.is_alive()


def read_with_kafka(secret, count):
    consumer = Consumer({
        "bootstrap.servers": "shop.default.svc:7717", "group.id": "billing", "auto.offset.reset": "earliest",
        "security.protocol": "SASL_SSL", "ssl.ca.location": str(secret / "tls.crt"),
        "sasl.mechanism": "SCRAM-SHA-256", "sasl.username": "shop", "sasl.password": "horse"})
    consumer.subscribe(["default"])
    values = [message.value() for message in consumer.consume(count + 1, 10)]
    assert values == [str(number).encode() for number in range(count)], values


def grow_into_pair(pods, shop):
    """One broker has orders. The second pod comes first, finds an empty store, and must not serve."""
    first, second = pods
    arguments = first.spec["args"]
    first.spec["args"] = [argument for argument in arguments if not argument.startswith(("--pair", "--replicate"))]
    first.start()
    first.wait_until_ready()
    shop.start()
    shop.wait_for_progress()
    first.spec["args"] = second.spec["args"] = arguments
    second.start()
    time.sleep(5)
    assert "READY address" not in second.container.output(), second.container.output()
    first.container.stop()
    first.start()
    first.wait_until_ready()
    shop.wait_for_progress()
    # The kubelet starts a container again that has ended.
    if second.container.process.poll() is not None:
        second.start()
    second.wait_until_ready()


def roll(pods, spec, shop):
    """From the highest number down, each pod is stopped, and the next waits until it has been ready for a while."""
    for pod in reversed(pods):
        was_primary = pod.answers("/readyz")
        pod.stop()
        assert ("HANDED_OVER" in pod.container.output()) == was_primary, pod.container.output()
        pod.start()
        pod.wait_until_ready()
        time.sleep(spec["minReadySeconds"])
        shop.wait_for_progress()


def stop_primary_before_its_standby_is_ready(pods, shop):
    """A rolling update does that before Kubernetes 1.37."""
    standby, primary = sorted(pods, key=lambda pod: pod.answers("/readyz"))
    standby.stop()
    shop.wait_for_progress()
    stopping = threading.Thread(target=primary.stop, daemon=True)
    stopping.start()
    for _ in range(5):
        shop.wait_for_progress()
    assert stopping.is_alive() and primary.answers("/readyz"), primary.container.output()
    standby.start()
    stopping.join(120)
    assert "HANDED_OVER" in primary.container.output(), primary.container.output()
    primary.start()
    primary.wait_until_ready()
    shop.wait_for_progress()


def run_pair(spec, proxy):
    if IS_IPV6:
        offer_ipv6()
    secret = make_secret()
    (SCRATCH / "records").touch()
    dns = in_background("dns", "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/#/",
                        f"--addn-hosts={SCRATCH}/records")
    wait_until("DNS", lambda: "read " in (SCRATCH / "dns.log").read_text())
    (SCRATCH / "resolv.conf").write_text(f"nameserver {BRIDGE}\n")
    run("mount", "--bind", SCRATCH / "resolv.conf", "/etc/resolv.conf")
    (SCRATCH / "haproxy.cfg").write_text(proxy.replace("maxconn 20000", "maxconn 200"))
    in_background("haproxy", "env", f"POD_IP={BRIDGE}", "haproxy", "-W", "-db", "-f", SCRATCH / "haproxy.cfg")
    pods = [Pod(index, spec["template"]["spec"], secret, dns) for index in range(spec["replicas"])]
    shop = Shop(secret)
    if BEGINS_ALONE:
        grow_into_pair(pods, shop)
    else:
        for pod in pods:
            pod.start()
        for pod in pods:
            pod.wait_until_ready()
        shop.start()
    shop.wait_for_progress()
    api = ["curl", "--silent", "--noproxy", "*", "--user", "shop:horse", "--cacert", secret / "tls.crt"]
    assert '"default"' in run(*api, "https://shop.default.svc:7718/v1/topics")
    assert "requires TLS" in run(*api, "http://shop.default.svc:7718/v1/topics")
    # The first roll ends with the second pod as the primary, so the next one begins with a hand-over.
    for _ in range(2):
        roll(pods, spec, shop)
    print(f"two rolling restarts: the longest wait for a publish was {shop.longest_wait:.1f} s")
    stop_primary_before_its_standby_is_ready(pods, shop)
    time.sleep(spec["minReadySeconds"])
    [primary] = [pod for pod in pods if pod.answers("/readyz")]
    primary.container.kill()
    shop.wait_for_progress()
    primary.start()
    primary.wait_until_ready()
    shop.goes_on = False
    shop.join()
    read_with_kafka(secret, shop.count)
    print(f"and a kill of the primary: {shop.longest_wait:.1f} s; each of {shop.count} orders is there once")


servers = start_apiserver()
rendered = install()
for server in servers:
    server.kill()
run_pair(*rendered)
