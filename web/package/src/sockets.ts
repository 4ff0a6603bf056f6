// Node.js's side of a connection: as a stream in this process, or through a port of this machine.

import { Server, createServer, type Socket } from "node:net";
import { Duplex, addAbortSignal } from "node:stream";
import type { Client, Connection } from "./servers.js";
import { keepingScope } from "./test-scope.js";

/** Connects a client to a server. */
export type Connect = (client: Client) => Connection;

/** Linux's idle time before the first keepalive probe, and how long Node's ten probes take. */
const USUAL_IDLE_SECONDS = 7200;
const PROBE_SECONDS = 10;

/** The error with which a real socket fails. */
function connectionError(code: string, host: string, port: number, isConnecting: boolean): Error {
  if (code === "ENOTFOUND" || code === "EAI_AGAIN") {
    return Object.assign(new Error(`getaddrinfo ${code} ${host}`), { code, syscall: "getaddrinfo", hostname: host });
  }
  const call = code === "ECONNRESET" || !isConnecting ? "read" : "connect";
  const message = call === "read" ? `read ${code}` : `connect ${code} 127.0.0.1:${port}`;
  return Object.assign(new Error(message), { code, syscall: call, address: "127.0.0.1", port });
}

/** What client libraries take for a `net.Socket`, without a port of this machine. */
export class ServerStream extends Duplex {
  connecting = true;
  readonly remoteAddress = "127.0.0.1";
  readonly #connection: Connection;
  #idleMs = 0;
  #idle: NodeJS.Timeout | undefined;

  constructor(connect: Connect, host: string, readonly remotePort: number, signal?: AbortSignal) {
    super({ allowHalfOpen: false });
    this.#connection = connect({
      connected: keepingScope(() => {
        this.connecting = false;
        this.#stir();
        this.emit("connect");
        this.emit("ready");
      }),
      received: keepingScope((bytes: Uint8Array) => {
        this.#stir();
        // A copy in Node's buffer pool is cheaper than a view, for which V8 must allocate an ArrayBuffer.
        this.push(Buffer.from(bytes));
      }),
      ended: keepingScope((code: string) => {
        if (code !== "") this.destroy(connectionError(code, host, remotePort, this.connecting));
        else this.push(null);
      }),
    });
    if (signal) addAbortSignal(signal, this);
  }

  /** Returns a socket that neither connects nor times out. An error would make its client retry forever. */
  static abandoned(host: string, port: number): ServerStream {
    const stream = new ServerStream(() => ({ send() {}, close() {} }), host, port);
    stream.setTimeout = () => stream;
    return stream;
  }

  /** A socket's `close` tells whether it had an error, so that clients do not handle one failure twice. */
  override emit(event: string | symbol, ...args: unknown[]): boolean {
    return event === "close" ? super.emit(event, this.errored !== null) : super.emit(event, ...args);
  }

  override _read(): void {}

  override _write(bytes: Buffer, _encoding: string, done: () => void): void {
    this.#stir();
    this.#connection.send(bytes);
    if (this.#connection.whenSent) this.#connection.whenSent(done);
    else done();
  }

  override _final(done: () => void): void {
    if (this.#connection.end) {
      this.#connection.end();
    } else {
      this.#connection.close();
      this.push(null);
    }
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearTimeout(this.#idle);
    this.#connection.close();
    done(error);
  }

  /** As `net.Socket` has it: says `timeout` after so long without anything sent or received. */
  setTimeout(ms: number, heard?: () => void): this {
    this.#idleMs = ms;
    if (heard) {
      if (ms === 0) this.off("timeout", heard);
      else this.once("timeout", heard);
    }
    this.#stir();
    return this;
  }

  #stir(): void {
    if (this.#idle) clearTimeout(this.#idle);
    this.#idle = this.#idleMs > 0 ? setTimeout(() => this.emit("timeout"), this.#idleMs).unref() : undefined;
  }

  setNoDelay(): this {
    return this;
  }

  setKeepAlive(isOn = false, idleMs = 0): this {
    const idleSeconds = Math.trunc(idleMs / 1000) || USUAL_IDLE_SECONDS;
    this.#connection.setKeepAlive?.(isOn ? Math.min(idleSeconds + PROBE_SECONDS, 65_535) : 0);
    return this;
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  resetAndDestroy(): this {
    return this.destroy();
  }

  get readyState(): string {
    return this.connecting ? "opening" : this.destroyed ? "closed" : this.writableEnded ? "readOnly" : "open";
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

/**
 * A server that is down does not listen, so its port looks free to other tests. They also ask for the port that is this much higher, as the bus
 * of a cluster is, and that one is held all the time. core/sim/drivers/testbed/ports/mod.rs does the same.
 */
const GUARD_OFFSET = 10_000;

/** Ports that servers of this process name, whether they listen or not. */
const named = new Set<number>();
/** Ports of closed servers whose clients were still open, and may come back. New servers take them only if there are no others. */
const tainted = new Set<number>();

/** The first ports of the rows that are worth a try for so many servers, best first. */
export function* rows(count: number, avoidsTainted = true): Generator<number> {
  for (const avoided of avoidsTainted ? [[named, tainted], [named]] : [[named]]) {
    for (let first = 7001; first + count <= 32_768 - GUARD_OFFSET; first += count) {
      if (!Array.from({ length: count }, (_, at) => first + at).some((port) => avoided.some((ports) => ports.has(port)))) yield first;
    }
  }
}

/** Notes that servers name these ports. Gives the function for their end. */
export function claim(ports: number[]): (hasOpenClients: boolean) => void {
  for (const port of ports) named.add(port);
  return (hasOpenClients) => {
    for (const port of ports) {
      named.delete(port);
      if (hasOpenClients) tainted.add(port);
    }
  };
}

/** The connections that the ports of this process have accepted, by their server's and their client's port. */
const accepted = new Map<string, { socket: Socket; owesReply: boolean }>();

/** Whether a socket leads to a port of this process, and has nothing in flight or unanswered. */
export function isIdleClient(client: Socket): boolean {
  const server = accepted.get(`${client.remotePort} ${client.localPort}`);
  return server?.owesReply === false && server.socket.bytesRead === client.bytesWritten && server.socket.bytesWritten === client.bytesRead;
}

/** Listens on 127.0.0.1 for one server. */
export class Port {
  readonly #server: Server;
  #guard: Port | undefined;
  #isWanted = true;
  /** A call of `listen` is under way. */
  #isOpening = false;
  readonly #sockets = new Set<Socket>();
  connect: Connect | undefined;
  hadClient = false;
  /** Whether it has refused connections at some time, because its server was down. */
  wasClosed = false;

  private constructor(readonly number: number) {
    this.#server = createServer({ noDelay: true }, (socket) => this.#accept(socket));
    this.#server.unref();
  }

  /** Takes a port; nothing if somebody else has it. One that was asked for by its number does without its guard. */
  static async take(number: number, needsGuard: boolean): Promise<Port | undefined> {
    const port = new Port(number);
    if (number + GUARD_OFFSET < 65_536) {
      port.#guard = new Port(number + GUARD_OFFSET);
      if (!(await port.#guard.#listen()) && needsGuard) return undefined;
    }
    if (await port.#listen()) return port;
    await port.close();
    return undefined;
  }

  /** Takes so many ports in a row: from `first` on, or the first that are free. */
  static async takeSome(count: number, first?: number): Promise<Port[]> {
    if (first !== undefined && first + count > 65_536) throw new Error(`${count} servers need ${count} ports, beginning with ${first}.`);
    for (const number of first === undefined ? rows(count) : [first]) {
      const taken: Port[] = [];
      while (taken.length < count) {
        const port = await Port.take(number + taken.length, first === undefined);
        if (!port) break;
        taken.push(port);
      }
      if (taken.length === count) return taken;
      await Promise.all(taken.map((port) => port.close()));
      if (first !== undefined) {
        throw new Error(`Port ${first + taken.length} is in use by ${named.has(first + taken.length) ? "other servers of this test" : "another program"}. Omit 'port' to use free ports.`);
      }
    }
    throw new Error(`Cannot find ${count} consecutive free ports on this machine.`);
  }

  async #listen(): Promise<boolean> {
    this.#isOpening = true;
    const isTaken = await new Promise<boolean>((done) => {
      const listening = () => (this.#server.off("error", refused), done(true));
      const refused = () => (this.#server.off("listening", listening), done(false));
      this.#server.once("error", refused).once("listening", listening).listen(this.number, "127.0.0.1");
    });
    this.#isOpening = false;
    if (isTaken && !this.#isWanted) this.#server.close();
    return isTaken;
  }

  #accept(socket: Socket): void {
    if (!this.connect) {
      socket.destroy();
      return;
    }
    this.hadClient = true;
    this.#sockets.add(socket);
    socket.unref();
    socket.on("error", () => socket.destroy());
    const [key, state] = [`${this.number} ${socket.remotePort}`, { socket, owesReply: false }];
    let connection: Connection;
    try {
      connection = this.connect({
        connected: () => {},
        received: (bytes) => {
          state.owesReply = false;
          socket.write(bytes);
        },
        ended: (code) => {
          if (code === "") socket.end();
          else socket.resetAndDestroy();
        },
      });
    } catch {
      // The servers are closing, or have all the clients that they can have.
      this.#sockets.delete(socket);
      socket.destroy();
      return;
    }
    accepted.set(key, state);
    socket.on("data", (bytes) => {
      state.owesReply = true;
      connection.send(bytes);
    });
    socket.on("close", () => {
      accepted.delete(key);
      this.#sockets.delete(socket);
      connection.close();
    });
  }

  /** Whether a client is connected. */
  get hasClients(): boolean {
    return this.#sockets.size > 0;
  }

  /** Whether connections are taken: the operating system refuses them for a server that does not run. */
  setListening(isWanted: boolean): void {
    this.#isWanted = isWanted;
    this.wasClosed ||= !isWanted;
    if (this.#isOpening || this.#server.listening === isWanted) return;
    if (isWanted) void this.#listen();
    else this.#server.close();
  }

  async close(): Promise<void> {
    this.#isWanted = false;
    for (const socket of this.#sockets) socket.destroy();
    await this.#guard?.close();
    if (this.#server.listening) await new Promise((done) => this.#server.close(done));
  }
}
