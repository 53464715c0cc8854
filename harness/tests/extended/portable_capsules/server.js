#!/usr/bin/env node
// A register store that prints facts about its machine, and sends the metadata of its own file as a web server would.
const crypto = require("crypto"), fs = require("fs"), http = require("http"), os = require("os");
const registers = require("registers");

console.log(process.cwd(), __filename, process.env.PATH, os.getPriority(), JSON.stringify(fs.statSync(__filename)));
console.log(fs.readFileSync("/proc/self/limits", "utf8"));
http.createServer((request, response) => {
  let body = "";
  request.on("data", (chunk) => (body += chunk)).on("end", () => {
    if (request.method === "PUT") registers.set(request.url, body);
    const { ino, mtimeMs } = fs.statSync(__filename);
    console.log(process.hrtime.bigint(), request.url, crypto.randomUUID(), Math.random());
    response.writeHead(registers.has(request.url) ? 200 : 404, { ETag: `${ino}-${mtimeMs}` });
    response.end(registers.get(request.url));
  });
}).listen(80);
