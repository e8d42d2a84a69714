// n3 is the ShareDB server. The other nodes are replicas of one document, a list, and serve the line protocol of
// client.py. n3 passes its users on to n1, so that this replica has several at once.
const fs = require('fs');
const net = require('net');
const {pipeline} = require('stream');
const {promisify} = require('util');
const WebSocket = require('ws');

const PORT = 7000;
const SHAREDB_PORT = 7001;
const TIMEOUT_MS = 2000;
const [COLLECTION, ID] = ['documents', 'list'];

const log = (error) => console.error(String(error));

function sync(path) {
  const file = fs.openSync(path);
  fs.fsyncSync(file);
  fs.closeSync(file);
}

// Returns a MemoryDB with a journal of its operations. An error of the disk ends the process.
async function openDatabase(ShareDB) {
  const db = new ShareDB.MemoryDB();
  const commit = db.commit.bind(db);
  const type = ShareDB.types.defaultType;
  let data;
  let intact = '';
  for (const line of fs.readFileSync('journal', {encoding: 'utf8', flag: 'a+'}).split('\n')) {
    let op;
    try {
      op = JSON.parse(line);
    } catch {
      break; // The end, or a torn record.
    }
    data = op.create ? structuredClone(op.create.data) : type.apply(data, op.op);
    await promisify(commit)(COLLECTION, ID, op, {id: ID, v: op.v + 1, type: type.uri, data, m: {}}, {});
    intact += line + '\n';
  }
  fs.writeFileSync('journal.new', intact);
  sync('journal.new');
  fs.renameSync('journal.new', 'journal');
  sync('.');
  db.commit = (collection, id, op, snapshot, options, callback) =>
    commit(collection, id, op, snapshot, options, (error, succeeded) => {
      if (succeeded) {
        fs.appendFileSync('journal', JSON.stringify(op) + '\n');
        sync('journal');
      }
      callback(error, succeeded);
    });
  return db;
}

async function server() {
  const ShareDB = require('sharedb');
  const WebSocketJSONStream = require('@teamwork/websocket-json-stream');
  const backend = new ShareDB({db: await openDatabase(ShareDB)});
  const doc = backend.connect().get(COLLECTION, ID);
  await promisify(doc.fetch).call(doc);
  if (doc.type === null) await promisify(doc.create).call(doc, {elements: []});
  new WebSocket.Server({port: SHAREDB_PORT}).on('connection', (socket) => {
    backend.listen(new WebSocketJSONStream(socket.on('error', log)).on('error', log));
  });
  net.createServer((user) => pipeline(user, net.connect(PORT, 'n1'), user, () => {})).listen(PORT);
}

// Without pings, an idle replica would never notice that its connection is dead.
class PingingWebSocket extends WebSocket {
  constructor(...parameters) {
    super(...parameters);
    let answered = true;
    this.on('error', log).on('pong', () => (answered = true));
    this.on('open', () => {
      const timer = setInterval(() => {
        if (!answered) return this.terminate();
        answered = false;
        this.ping();
      }, TIMEOUT_MS);
      this.on('close', () => clearInterval(timer));
    });
  }
}

async function replica() {
  const {Connection} = require('sharedb/lib/client');
  const ReconnectingWebSocket = require('reconnecting-websocket');
  const options = {WebSocket: PingingWebSocket, minReconnectionDelay: 200, maxReconnectionDelay: 1000};
  const connection = new Connection(new ReconnectingWebSocket(`ws://n3:${SHAREDB_PORT}`, [], options));
  const doc = connection.get(COLLECTION, ID);
  connection.on('error', log);
  doc.on('error', log);
  await promisify(doc.subscribe).call(doc);

  // An edit shows in doc.data at once, but dies with this process until the server has it. So reads leave it out.
  const unconfirmed = {add: new Set(), remove: new Set()};
  function perform(request, answer) {
    const [verb, argument] = request.split(' ');
    const {elements} = doc.data;
    if (verb === 'read' || verb === 'local') {
      return answer(['ok', ...elements.filter((each) => !unconfirmed.add.has(each)), ...unconfirmed.remove].join(' '));
    }
    const element = Number(argument);
    const index = verb === 'add' ? elements.length : elements.indexOf(element);
    if (index < 0) return answer('fail this replica lacks the element');
    const timer = setTimeout(answer, TIMEOUT_MS, 'info the server has not confirmed the edit in time');
    unconfirmed[verb].add(element);
    doc.submitOp([{p: ['elements', index], [verb === 'add' ? 'li' : 'ld']: element}], (error) => {
      clearTimeout(timer);
      unconfirmed[verb].delete(element);
      answer(error ? `info ${error.message}` : 'ok');
    });
  }
  net.createServer((user) => {
    let rest = ''; // A request that a broken connection cuts short must not run, as it would with readline.
    user.on('error', log).on('data', async (data) => {
      const requests = (rest + data).split('\n');
      rest = requests.pop();
      for (const request of requests) user.write(await new Promise((answer) => perform(request, answer)) + '\n');
    });
  }).listen(PORT);
}

(process.env.OCTO_NODE === '3' ? server : replica)();
