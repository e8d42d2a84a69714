// Each operation opens the document, changes or reads a map in it, and closes it. It then waits until the server's
// changes are safe, as server.js explains. A read waits too, because it may have seen what a crash would lose.
const {once} = require('events');
const http = require('http');
const readline = require('readline');
const {text} = require('stream/consumers');
const {HocuspocusProvider, HocuspocusProviderWebsocket} = require('@hocuspocus/provider');
const WebSocket = require('ws');

const PORT = 1234;
const SAFE_PORT = 1235;
const TIMEOUT_MS = 2000;

// Unlike a browser's WebSocket, that of ws throws an error that has no listener.
class BrowserWebSocket extends WebSocket {
  constructor(url) {
    super(url);
    this.on('error', () => {});
  }
}

// Fails if the connection closes first, so that an operation never spans two connections.
function until(provider, condition) {
  return new Promise((resolve, reject) => {
    const check = () => setImmediate(() => condition() && resolve());
    for (const event of ['synced', 'unsyncedChanges', 'stateless']) provider.on(event, check);
    for (const event of ['close', 'authenticationFailed']) provider.on(event, () => reject(new Error(event)));
    setTimeout(() => reject(new Error('timeout')), TIMEOUT_MS);
  });
}

// Returns the outcome if the server's changes become safe, and the incarnation of the server.
async function edit({f, value, node}) {
  const socket = new HocuspocusProviderWebsocket({url: `ws://${node}:${PORT}`, WebSocketPolyfill: BrowserWebSocket});
  const provider = new HocuspocusProvider({name: 'document', websocketProvider: socket});
  let incarnation;
  let failure = 'fail';
  provider.on('stateless', ({payload}) => (incarnation ??= payload));
  provider.attach();
  try {
    await until(provider, () => incarnation && provider.synced && !provider.hasUnsyncedChanges);
    const map = provider.document.getMap('elements');
    if (f === 'read') return [{type: 'ok', value: [...map.keys()].map(Number)}, incarnation];
    if (f === 'remove' && !map.has(String(value))) throw new Error('the document lacks the element');
    failure = 'info';
    if (f === 'add') map.set(String(value), true);
    else map.delete(String(value));
    await until(provider, () => !provider.hasUnsyncedChanges);
    return [{type: 'ok'}, incarnation];
  } catch (error) {
    return [{type: failure, error: String(error)}];
  } finally {
    provider.destroy();
    socket.destroy();
    provider.document.destroy();
  }
}

async function perform(op) {
  const [answer, incarnation] = await edit(op);
  if (answer.type !== 'ok') return answer;
  const request = http.get({host: op.node, port: SAFE_PORT, signal: AbortSignal.timeout(TIMEOUT_MS)});
  const [response] = await once(request.on('error', () => {}), 'response');
  if (await text(response) !== incarnation) throw new Error('the server has restarted');
  return answer;
}

(async () => {
  for await (const line of readline.createInterface({input: process.stdin})) {
    const answer = await perform(JSON.parse(line)).catch((error) => ({type: 'info', error: String(error)}));
    console.log(JSON.stringify(answer));
  }
})();
