// `vitrine [FILE]`: serves the page on this machine, and opens it.

import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { type IncomingMessage, type ServerResponse, createServer } from "node:http";
import { networkInterfaces } from "node:os";
import { basename, extname } from "node:path";
import { parseArgs } from "node:util";
import { brotliDecompressSync, gzipSync } from "node:zlib";
import qrcode from "qrcode-generator";
import COMMANDS_HELP from "../../../core/cli/help/vitrine.txt";
import { linkOf } from "./vitrine-engine.js";
import { load, readEngine } from "./load.js";

const HELP = `${COMMANDS_HELP}
vitrine [FILE]      serves the cluster simulator and opens it in a browser; FILE is a scenario or lesson to load

  --lesson FILE     starts with your own lesson
  --port PORT       port to listen on (default: the first free port from 8080)
  --lan             serves all devices on this network, and prints the URL as a QR code
  --no-open         does not open a browser`;

/** The longest link that is printed and passed to the browser, in characters. Windows takes 8,191 for a whole command. */
const LINK_LEN_MAX = 2000;

const TYPES: Record<string, string> = {
  ".css": "text/css; charset=utf-8",
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".json": "application/json",
  ".md": "text/markdown; charset=utf-8",
  ".png": "image/png",
  ".svg": "image/svg+xml",
  ".txt": "text/plain; charset=utf-8",
  ".vitrine": "text/plain; charset=utf-8",
  ".wasm": "application/wasm",
  ".webmanifest": "application/manifest+json",
  ".webp": "image/webp",
  ".xml": "application/xml",
};

interface PageOptions {
  help?: boolean | undefined;
  lan?: boolean | undefined;
  lesson?: string | undefined;
  "no-open"?: boolean | undefined;
  port?: string | undefined;
}

/** What is served, ready to be sent. */
interface File {
  plain: Buffer;
  gzip: Buffer | undefined;
}

/** What this package holds. */
const all = new URL("../", import.meta.url);
const page = new URL("page/", all);
const files = new Map<string, File>();

/** Where each file of the page's engine is in the one file that tests load (build.mjs). */
const engineFiles = new Map<string, [number, number]>(Object.entries(JSON.parse(readFileSync(new URL("engine-files.json", all), "utf8"))));
let engine: Buffer | undefined;

function readFile(path: string): Buffer | undefined {
  const range = engineFiles.get(path);
  if (range) return (engine ??= readEngine()).subarray(...range);
  const place = new URL(path, page);
  if (!place.href.startsWith(all.href)) return undefined;
  try {
    return readFileSync(place);
  } catch {
    try {
      return brotliDecompressSync(readFileSync(new URL(`${place.href}.br`)));
    } catch {
      return undefined;
    }
  }
}

function file(path: string): File | undefined {
  const plain = files.has(path) ? undefined : readFile(path);
  if (plain) files.set(path, { plain, gzip: undefined });
  return files.get(path);
}

function answer(request: IncomingMessage, response: ServerResponse, isNear: boolean): void {
  let path = "";
  try {
    path = decodeURIComponent(new URL(request.url ?? "/", "http://localhost").pathname).replace(/\/$/, "/index.html").slice(1);
  } catch {
    // No file has such a name.
  }
  const found = request.method === "GET" || request.method === "HEAD" ? file(path) : undefined;
  if (!found && /^[\w-]+$/.test(path) && file(`${path}/index.html`)) {
    // Without the slash, the page's relative links would start in the folder above.
    response.writeHead(301, { Location: `/${path}/`, "Cache-Control": "no-store" }).end();
    return;
  }
  if (!found) {
    response.writeHead(404, { "Content-Type": "text/plain" }).end("File not found.\n");
    return;
  }
  // Within this machine compression costs more time than it saves.
  const isPacked = !isNear && /\bgzip\b/.test(String(request.headers["accept-encoding"] ?? ""));
  if (isPacked) found.gzip ??= gzipSync(found.plain);
  const body = isPacked ? found.gzip! : found.plain;
  const isForEver = /-[0-9a-f]{16}\./.test(path);
  response.writeHead(200, {
    "Content-Type": TYPES[extname(path)] ?? "application/octet-stream",
    "Content-Length": body.length,
    "Cache-Control": isForEver ? "public, max-age=31536000, immutable" : "no-cache",
    ...(isPacked ? { "Content-Encoding": "gzip" } : {}),
  });
  response.end(request.method === "HEAD" ? undefined : body);
}

/** The end of the page's address that opens a file. */
function opening(name: string, isLesson: boolean): string {
  const text = asUtf8(readFileSync(name));
  if (isLesson || /\.md$/i.test(name)) {
    const path = `mine/${basename(name).replace(/(\.md)?$/i, ".md")}`;
    files.set(path, { plain: text, gzip: undefined });
    return `?lesson=${encodeURIComponent(path)}`;
  }
  load();
  const link = linkOf(text.toString());
  if (link !== undefined && link.length <= LINK_LEN_MAX) return link;
  files.set("mine/run.vitrine", { plain: text, gzip: undefined });
  return "?run=mine/run.vitrine";
}

/** `>` in Windows PowerShell writes UTF-16. */
function asUtf8(bytes: Buffer): Buffer {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return Buffer.from(bytes.toString("utf16le", 2));
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return Buffer.from(bytes.swap16().toString("utf16le", 2));
  return bytes;
}

function openBrowser(address: string): void {
  const [program, ...args] = { darwin: ["open"], win32: ["cmd", "/c", "start", '""'] }[process.platform as string] ?? ["xdg-open"];
  const browser = spawn(program!, [...args, process.platform === "win32" ? `"${address}"` : address], {
    stdio: "ignore",
    detached: true,
    windowsVerbatimArguments: true,
  });
  // Without a browser the address in the terminal is all there is.
  browser.on("error", () => {});
  browser.unref();
}

/** Addresses of this machine in its network. */
function ownAddresses(): string[] {
  const all = Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  return all.filter(({ family, internal }) => family === "IPv4" && !internal).map(({ address }) => address);
}

/** A QR code in half blocks, dark on light whatever the terminal's colours are. */
function qr(text: string): string {
  const code = qrcode(0, "L");
  code.addData(text);
  code.make();
  const size = code.getModuleCount();
  const isDark = (row: number, column: number) =>
    row >= 0 && row < size && column >= 0 && column < size && code.isDark(row, column);
  const lines: string[] = [];
  for (let row = -2; row < size + 2; row += 2) {
    let line = "";
    for (let column = -2; column < size + 2; column++) {
      const [upper, lower] = [isDark(row, column), isDark(row + 1, column)];
      line += upper ? (lower ? " " : "▄") : lower ? "▀" : "█";
    }
    lines.push(`\x1b[97;40m${line}\x1b[0m`);
  }
  return lines.join("\n");
}

/** Prints an error and exits. */
export function fail(why: string): never {
  console.error(`vitrine: ${why}`);
  process.exit(1);
}

/** Parses the arguments of `vitrine [FILE]`. Throws if they are invalid. */
export function parsePageArgs(args: string[]): { values: PageOptions; positionals: string[] } {
  return parseArgs({
    args,
    allowPositionals: true,
    options: {
      help: { type: "boolean", short: "h" },
      lan: { type: "boolean" },
      lesson: { type: "string" },
      "no-open": { type: "boolean" },
      port: { type: "string" },
    },
  });
}

/** Serves the page until the process is stopped. */
export function servePage(args: string[]): void {
  const { values, positionals } = (() => {
    try {
      return parsePageArgs(args);
    } catch (error) {
      return fail(`${(error as Error).message}\n\n${HELP}`);
    }
  })();
  if (values.help) {
    console.log(HELP);
    return;
  }
  if (positionals.length > 1) fail(`unexpected argument '${positionals[1]}'. Pass only one file.`);
  const asked = values.port === undefined ? undefined : Number(values.port);
  if (asked !== undefined && !(Number.isInteger(asked) && asked > 0 && asked < 65_536)) {
    fail(`--port: '${values.port}' is not a valid port. Use a number from 1 to 65535.`);
  }
  const name = values.lesson ?? positionals[0];
  let end = "";
  try {
    if (name !== undefined) end = opening(name, values.lesson !== undefined);
  } catch (error) {
    fail(`${name} cannot be opened: ${(error as Error).message}`);
  }
  const isNear = !values.lan;
  const server = createServer((request, response) => answer(request, response, isNear));
  let port = asked ?? 8080;
  server.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code !== "EADDRINUSE" || asked !== undefined || port >= 8129) {
      const taken = `port ${port} is in use by another program. Choose another with --port.`;
      fail(error.code === "EADDRINUSE" ? taken : error.message);
    }
    port += 1;
    server.listen(port, isNear ? "127.0.0.1" : undefined);
  });
  server.on("listening", () => {
    const here = `http://127.0.0.1:${port}/${end}`;
    console.log(`The page is served here. Ctrl-C stops it.\n\n    ${here}\n`);
    for (const address of values.lan ? ownAddresses() : []) {
      const there = `http://${address}:${port}/${end}`;
      console.log(`For others on this network:\n\n    ${there}\n`);
      // A run is too long for a QR code. The page alone is not.
      console.log(`${qr(there.length < 300 ? there : `http://${address}:${port}/`)}\n`);
    }
    if (!values["no-open"]) openBrowser(here);
  });
  server.listen(port, isNear ? "127.0.0.1" : undefined);
}
