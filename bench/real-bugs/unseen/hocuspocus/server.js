// A Hocuspocus server that keeps one document in a file.
//
// Hocuspocus acknowledges a change in memory, and stores it later, so a crash may lose it. A client therefore asks a
// second port when the changes so far are safe. They are once onStoreDocument has written them, or once Hocuspocus has
// unloaded the document or shut down, because it has to store the document before either.
const {randomUUID} = require('crypto');
const fs = require('fs/promises');
const http = require('http');
const {setImmediate} = require('timers/promises');
const {Server} = require('@hocuspocus/server');
const Y = require('yjs');

const PORT = 1234;
const SAFE_PORT = 1235;

const incarnation = randomUUID();
const waiting = new Map(); // from a response to the number of changes that it waits for
let changes = 0;
let safeChanges = 0;

function markSafe(count) {
  safeChanges = Math.max(safeChanges, count);
  for (const [response, needed] of waiting) {
    if (needed <= safeChanges) {
      waiting.delete(response);
      response.end(incarnation);
    }
  }
}

async function syncFolder() {
  const folder = await fs.open('.');
  await folder.sync().finally(() => folder.close());
}

const server = new Server({
  port: PORT,
  quiet: true,
  timeout: 2000,
  debounce: 50,
  maxDebounce: 200,
  async connected({connection}) {
    connection.sendStateless(incarnation);
  },
  async onChange() {
    changes++;
  },
  async onLoadDocument({document, documentName}) {
    try {
      Y.applyUpdate(document, await fs.readFile(documentName));
    } catch (error) {
      if (error.code !== 'ENOENT') throw error;
    }
    console.log('loaded the document');
  },
  async onStoreDocument({document, documentName}) {
    const count = changes;
    const temporary = `${randomUUID()}.tmp`;
    await fs.writeFile(temporary, Y.encodeStateAsUpdate(document), {flush: true});
    await fs.rename(temporary, documentName);
    await syncFolder();
    console.log('stored the document');
    markSafe(count);
  },
  async afterUnloadDocument() {
    console.log('unloaded the document');
    markSafe(changes);
  },
  async onDestroy() {
    console.log('shut down');
    markSafe(changes);
    await setImmediate(); // lets the responses out before the process exits
  },
});

// A kill may have left a rename without its sync.
syncFolder().then(() => {
  http.createServer((_, response) => {
    waiting.set(response, changes);
    markSafe(safeChanges);
  }).listen(SAFE_PORT);
  return server.listen();
});
