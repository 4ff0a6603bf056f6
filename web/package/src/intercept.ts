// Hooks in `net`, `tls` and `dns` that lead a client with its production options to the simulated servers. Other destinations pass unchanged.

import dns from "node:dns";
import { syncBuiltinESMExports } from "node:module";
import net from "node:net";
import tls from "node:tls";
import { getSystemErrorMap } from "node:util";
import { caPem } from "./certificate.js";
import { CLOSED } from "./driver.js";
import { DOMAIN, type LookupCode, Route, failing } from "./route.js";
import { ServerStream } from "./sockets.js";
import { type TestScope, noteLateClient, testScope } from "./test-scope.js";
import { asConnecting } from "./tls.js";

/** The remedy for a client whose connections this package cannot intercept. */
export const USE_REAL_PORTS = 'Start the servers with `time: "real"`, connect to 127.0.0.1 and a port from `servers.nodes`, and wait with `waitUntil`.';

/** `ioredis()` and `nodeRedis()` put their route into `family`, which both libraries pass on. */
type SocketOptions = Omit<Partial<net.TcpNetConnectOpts> & tls.ConnectionOptions, "family"> & { family?: unknown };
type Target = SocketOptions & { host: string; port: number };
type Original = (...args: unknown[]) => unknown;

/** Newest first. */
let routes: Route[] = [];
/** A client that outlives its test must never reach the production server whose name it has, or a local one at a cached address. */
const reserved = new Set<string>();
/** The servers that each test last connected to. Once they are closed, nothing else identifies an address such as 127.0.0.1:7004 as theirs. */
const routeOfTest = new WeakMap<TestScope, Route>();
let isInstalled = false;

const canonical = (host: string) => host.toLowerCase().replace(/\.$/, "");
const isReserved = (host: string) => host.endsWith(DOMAIN) || reserved.has(host);

/** Intercepts connections to these servers. Returns the function to call when they close. */
export function intercept(route: Route): () => void {
  if (!isInstalled) {
    hookConnect();
    hookOwnSockets();
    hookLookup();
    syncBuiltinESMExports();
    isInstalled = true;
  }
  routes.unshift(route);
  for (const alias of route.aliases) reserved.add(alias);
  return () => {
    routes = routes.filter((other) => other !== route);
    for (const address of route.resolved.keys()) reserved.add(address);
  };
}

function replace(owner: object, name: string, hook: (args: unknown[], original: Original, self: unknown) => unknown): void {
  const original = Reflect.get(owner, name) as Original;
  Reflect.set(owner, name, function (this: unknown, ...args: unknown[]) {
    return hook(args, original.bind(this), this);
  });
}

/** Reads the arguments of a `connect`: options, a path, or a port with a host and options. */
function targetOf(args: unknown[]): Target {
  const [first, second] = args;
  const isPath = typeof first === "string" && Number.isNaN(Number(first));
  const positional = isPath ? { path: first } : typeof first === "object" ? {} : { port: first, host: typeof second === "string" ? second : "" };
  const options = { ...positional, ...(args.find((arg) => typeof arg === "object") as object) } as SocketOptions;
  return { ...options, host: canonical(String(options.host || "localhost")), port: Number(options.port) };
}

function routeTo(host: string, port: number): Route | undefined {
  const found = routes.filter((route) => route.has(host, port));
  const exact = found.find((route) => route.atPort(port));
  if (exact || found.length < 2 || !found[0]!.names.has(host)) return exact ?? found[0];
  throw found[0]!.servers.refuse(`Several open groups of servers have the name ${host}. Close the others, or use \`time: "simulated"\`, where tests take turns.`);
}

/** Opens a socket if the target is a simulated server. `connectTls` is the original `tls.connect`, for a TLS client. */
function open(target: Target, connectTls?: Original): ServerStream | tls.TLSSocket | undefined {
  const { host, port, family, path, socket } = target;
  if (path || socket) return undefined;
  const route = family instanceof Route ? family : routeTo(host, port);
  const scope = testScope.getStore();
  const isOurs = route || isReserved(host) || (scope && routeOfTest.get(scope)?.has(host, port));
  if (isOurs && noteLateClient()) return ServerStream.abandoned(host, port);
  if (scope && route?.servers.isSimulated) routeOfTest.set(scope, route);

  if (!route) return isReserved(host) ? new ServerStream(failing("ENOTFOUND"), host, port) : undefined;
  if (route.servers.isClosed()) throw new Error(CLOSED);
  if (connectTls && !route.servers.hasTls) throw route.servers.refuse("A client uses TLS, but these servers do not. Start them with `tls: true`.");
  // No production CA has signed the generated certificate. Its host names are still checked.
  const secure = (more: object) => connectTls!({ ...target, ca: caPem(), secureContext: undefined, ...more }) as tls.TLSSocket;
  if (route !== family && route.isReal(host)) return connectTls && secure({});
  const stream = new ServerStream(route.to(host, port, target.lookup), host, port, target.signal);
  if (target.keepAlive) stream.setKeepAlive(true, target.keepAliveInitialDelay);
  if (target.timeout) stream.setTimeout(target.timeout);
  return connectTls ? asConnecting(secure({ socket: stream }), stream) : stream;
}

function hookConnect(): void {
  for (const [owner, name] of [[net, "connect"], [net, "createConnection"], [tls, "connect"]] as const) {
    replace(owner, name, (args, original) => {
      const socket: NodeJS.EventEmitter | undefined = open(targetOf(args), owner === tls ? original : undefined);
      const listener = args.at(-1);
      if (typeof listener === "function") socket?.once(owner === tls ? "secureConnect" : "connect", listener as () => void);
      return socket ?? original(...args);
    });
  }
}

/** Refuses clients that bypass the hooks above. They would wait in vain, or reach whatever else listens on the port. */
function hookOwnSockets(): void {
  replace(net.Socket.prototype, "connect", (args, original) => {
    // Node.js passes arguments that it has already normalized as one array.
    const { host, port, path } = targetOf(args.flat());
    const simulated = routes.find(({ servers }) => servers.isSimulated);
    // GLIDE's JavaScript talks to its native core through this socket.
    if (simulated && /[\\/]glide-socket[^\\/]*$/.test(path ?? "")) {
      throw simulated.servers.refuse(`GLIDE has its sockets and timers in native code, so it cannot follow simulated time. ${USE_REAL_PORTS}`);
    }
    const route = path ? undefined : routeTo(host, port);
    if (route?.isReal(host)) route.realAttempts++;
    if (!route || route.isReal(host)) return original(...args);
    throw route.servers.refuse(`A client connects its own \`net.Socket\` to ${host}:${port}, which only \`net.connect\` and \`tls.connect\` can reach. ${USE_REAL_PORTS}`);
  });
}

function errnoOf(code: LookupCode): number {
  const name = code === "ENOTFOUND" ? "EAI_NONAME" : code;
  return [...getSystemErrorMap()].find(([, [other]]) => other === name)![0];
}

function hookLookup(): void {
  const isOurs = (host: unknown) => typeof host === "string" && (isReserved(canonical(host)) || routes.some(({ names }) => names.has(canonical(host))));
  // ioredis stores `dns.lookup` when it is loaded, so the hook must be below that function.
  const binding = (process as unknown as { binding(name: string): object }).binding("cares_wrap");
  replace(binding, "getaddrinfo", (args, original) => {
    const [request, name] = args as [{ oncomplete(errno: number, addresses: string[]): void }, string];
    if (!isOurs(name)) return original(...args);
    const done = (code: LookupCode | undefined, address = "") => void setImmediate(() => request.oncomplete(code ? errnoOf(code) : 0, [address]));
    const route = noteLateClient() ? undefined : routeTo(canonical(name), 0);
    if (route) route.lookUp(canonical(name), done);
    else done("ENOTFOUND");
    return 0;
  });
  replace(dns.promises, "lookup", (args, original) => {
    const [name, options = {}] = args as [string, dns.LookupOptions?];
    if (!isOurs(name)) return original(...args);
    return new Promise((done, fail) => {
      dns.lookup(name, options, (error, address, family) => (error ? fail(error) : done(Array.isArray(address) ? address : { address, family })));
    });
  });
}
