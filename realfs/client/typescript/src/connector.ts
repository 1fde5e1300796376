// Finds the broker that serves, and opens links to it.

import { once } from "node:events";
import net from "node:net";
import tls from "node:tls";
import { nameWord, onlyKnown, wrong } from "./arguments.ts";
import { type Duration, milliseconds } from "./durations.ts";
import { CannotConnect, isRefusal } from "./errors.ts";
import { Link } from "./link.ts";
import { fields, type Request } from "./replies.ts";

export interface ConnectOptions {
  user?: string;
  password?: string;
  /** `true` trusts what this machine trusts. For a certificate of your own, pass `{ ca: readFileSync("cert.pem") }`. */
  tls?: boolean | Pick<tls.ConnectionOptions, "ca" | "cert" | "key" | "passphrase" | "servername">;
  /** Allows a password without TLS beyond this machine, for a network that is encrypted in another way. */
  insecure?: boolean;
  /** How long a reply may take. The default is 30 s. */
  timeout?: Duration;
  /** For how long a call tries to connect, and repeats what is safe to repeat. The default is 30 s. */
  retryFor?: Duration;
}

const OPTIONS = ["user", "password", "tls", "insecure", "timeout", "retryFor"];
const FEATURES = ["duplicates", "transactions", "causes", "partitions", "job-details", "guarded-queues"];
/** Each address gets little time at first, so that one that hangs does not hold up the others. */
const PROBE_TIMEOUTS_MS = [1000, 5000];
const DEFAULT_PORT = 7717;
const LOOPBACK = new net.BlockList();
LOOPBACK.addSubnet("127.0.0.0", 8);
LOOPBACK.addAddress("::1", "ipv6");

export class Connector {
  /** They begin with that of the last connection. */
  addresses: string[];
  readonly options: ConnectOptions;
  readonly timeoutMs: number;
  readonly retryForMs: number;

  constructor(address: string | readonly string[], options: ConnectOptions) {
    onlyKnown("connect", options, OPTIONS);
    const listed = typeof address === "string" ? address.split(",") : address;
    if (!Array.isArray(listed) || listed.length === 0) throw wrongAddress(address);
    this.addresses = listed.map((one) => String(one).trim());
    for (const one of this.addresses) endpoint(one);
    if (options.user !== undefined || options.password !== undefined) {
      nameWord("user", options.user);
      if (typeof options.password !== "string" || !/^[^\r\n]+$/.test(options.password)) {
        throw new TypeError("password must be a string of one line");
      }
    }
    this.options = options;
    this.timeoutMs = milliseconds("timeout", options.timeout ?? "30s");
    this.retryForMs = milliseconds("retryFor", options.retryFor ?? "30s");
  }

  /** Makes one attempt: the first healthy broker, or else the first that answers. */
  async connect(): Promise<Link> {
    const [only, ...others] = this.addresses;
    if (only !== undefined && others.length === 0) return this.open(only);
    const reasons = new Map<string, string>();
    for (const timeoutMs of PROBE_TIMEOUTS_MS) {
      let fallback: string | undefined;
      for (const address of this.addresses) {
        try {
          const link = await this.#probe(address, timeoutMs);
          if (link !== undefined) return this.#prefer(link);
          fallback ??= address;
        } catch (error) {
          if (error instanceof CannotConnect && error.isPermanent) throw error;
          reasons.set(address, (error as Error).message);
        }
      }
      if (fallback !== undefined) return this.#prefer(await this.open(fallback));
    }
    throw new CannotConnect([...reasons.values()].join("; "), false);
  }

  /** Ends a link whose broker has lost its store, if another one serves. That broker can't learn that it is fenced. */
  async leaveIfSuperseded(link: Link): Promise<void> {
    if (this.addresses.length === 1 || (await isHealthy(link))) return;
    for (const address of this.addresses.filter((other) => other !== link.address)) {
      const other = await this.#probe(address, 1000).catch(() => undefined);
      if (other === undefined) continue;
      this.#prefer(other).close("it was a probe");
      link.close(`${address} has taken over`);
      return;
    }
  }

  /** Connects to this very address, and signs in. */
  async open(address: string, timeoutMs = this.timeoutMs): Promise<Link> {
    let socket: net.Socket | undefined;
    try {
      socket = this.#dial(address);
      await once(socket, socket instanceof tls.TLSSocket ? "secureConnect" : "connect", {
        signal: AbortSignal.timeout(timeoutMs),
      });
      const link = new Link(address, socket.setNoDelay(), timeoutMs);
      if (this.options.user !== undefined) await link.ask(this.#signIn(socket));
      const [enabled] = await link.ask({ data: `ENABLE ${FEATURES.join(" ")}\n`, reply: "ENABLED" });
      if (!FEATURES.every((feature) => enabled?.text.split(" ").includes(feature))) {
        throw new CannotConnect("the broker is older than this library; upgrade it to 0.8.0 or later", true);
      }
      return link;
    } catch (error) {
      const isRejected = socket instanceof tls.TLSSocket && Boolean(socket.authorizationError);
      socket?.destroy();
      const { reason, isPermanent } = explain(error as Error, isRejected);
      throw new CannotConnect(`cannot connect to ${address}: ${reason}`, isPermanent, { cause: error });
    }
  }

  #dial(address: string): net.Socket {
    const where = endpoint(address);
    const secure = this.options.tls;
    if (!secure || "path" in where) return net.connect(where);
    const servername = net.isIP(where.host) ? undefined : where.host;
    return tls.connect({ ...where, servername, ...(secure === true ? {} : secure) });
  }

  /** Goes by the address that is connected, because a name can lead anywhere. */
  #signIn(socket: net.Socket): Request {
    const { user, password, tls: secure, insecure } = this.options;
    const peer = socket.remoteAddress;
    if (!secure && !insecure && peer !== undefined && !LOOPBACK.check(peer, net.isIPv6(peer) ? "ipv6" : "ipv4")) {
      const advice = "pass tls: true, or insecure: true if the network is encrypted";
      throw new CannotConnect(`the password would go to ${peer} unencrypted, and was not sent; ${advice}`, true);
    }
    return { data: `AUTH ${nameWord("user", user)} ${password}\n`, reply: "AUTHENTICATED" };
  }

  /** A link if the broker is healthy. A connection proves nothing: the kernel accepts it for a process that hangs. */
  async #probe(address: string, timeoutMs: number): Promise<Link | undefined> {
    const link = await this.open(address, timeoutMs);
    try {
      if (await isHealthy(link)) {
        link.timeoutMs = this.timeoutMs;
        return link;
      }
    } catch (error) {
      link.close("it does not serve");
      throw error;
    }
    link.close("it is not healthy");
    return undefined;
  }

  #prefer(link: Link): Link {
    this.addresses = [link.address, ...this.addresses.filter((other) => other !== link.address)];
    return link;
  }
}

async function isHealthy(link: Link): Promise<boolean> {
  const [hello] = await link.ask({ data: "HELLO\n", reply: "HELLO" });
  return fields(hello).store !== "detached";
}

function endpoint(address: string): { path: string } | { host: string; port: number } {
  if (address.startsWith("unix:")) return { path: address.slice(5) };
  const [, bracketed, plain, port = DEFAULT_PORT] = /^(?:\[([^\]]+)\]|([^:/\s]+))(?::(\d+))?$/.exec(address) ?? [];
  const host = bracketed ?? plain;
  if (host === undefined || Number(port) > 65535) throw wrongAddress(address);
  return { host, port: Number(port) };
}

function wrongAddress(address: unknown): TypeError {
  return wrong("the address", '"host:port", "unix:/path" or a list of these', address);
}

function explain(error: Error, isCertificateRejected: boolean): { reason: string; isPermanent: boolean } {
  const permanent = (reason: string) => ({ reason, isPermanent: true });
  const { code, reason } = (error.cause ?? error) as { code?: string; reason?: string };
  if (error instanceof CannotConnect) return permanent(error.message);
  if (isCertificateRejected) {
    return permanent(`its certificate was rejected (${error.message}); pass its CA as tls: { ca }, and use its name`);
  }
  if (code === "ERR_SSL_WRONG_VERSION_NUMBER") return permanent("it does not use TLS on this port; leave out tls");
  if (code?.startsWith("ERR_SSL_")) return permanent(`${reason}; check tls: { cert, key }`);
  if (isRefusal(error, "DENIED")) {
    return permanent(error.message + (error.message.includes("requires TLS") ? "; pass tls: true" : ""));
  }
  if (code === "ECONNREFUSED") return { reason: "nobody listens there; start `plimsoll serve`", isPermanent: false };
  return { reason: error.name === "AbortError" ? "timed out" : error.message, isPermanent: false };
}
