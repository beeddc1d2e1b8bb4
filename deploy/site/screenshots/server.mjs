// A node that has lived through the story. libfaketime moves its clock ahead, so the hour takes a minute.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { renameSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Engine } from './engine.mjs';
import { historySeconds, play, storySeconds } from './story.mjs';

const stepSeconds = 40; // a larger step would count as read lag
const stepPause = 600; // milliseconds for the node to read a step's lines
const startSecondsMax = 60;

async function awaitReady(address) {
  for (let second = 0; second < startSecondsMax; second++) {
    await sleep(1000);
    const answer = await fetch(`${address}/-/ready`).catch(() => null);
    if (answer?.ok) return;
  }
  throw new Error(`the node at ${address} is not ready`);
}

/** Returns at the end of the story. From then on, lines are written in real time, until the node is stopped. */
export async function startServer(program, folder, port) {
  const address = `http://127.0.0.1:${port}`;
  const startedAt = Date.now() - historySeconds * 1000;
  const engine = new Engine(`${folder}/docker.sock`);
  let ahead = 0; // seconds
  let played = 0;
  const now = () => Date.now() + ahead * 1000;
  const moveClock = seconds => {
    ahead += seconds;
    writeFileSync(`${folder}/clock.new`, `+${ahead}`);
    renameSync(`${folder}/clock.new`, `${folder}/clock`);
    for (; startedAt + (played + 1) * 1000 <= now(); played++) play(engine, played, startedAt + played * 1000);
  };
  moveClock(1);

  const receiver = createServer((_, response) => response.end()).listen(port + 1, '127.0.0.1').unref();
  await once(receiver, 'listening');
  const node = spawn('unshare', [
    '--uts', '--map-root-user', 'sh', '-c', 'hostname web-1 && exec "$@"', 'sh',
    'env', 'LD_PRELOAD=/usr/$LIB/faketime/libfaketimeMT.so.1',
    program, 'run', fileURLToPath(new URL('config.alloy', import.meta.url)), `--storage.path=${folder}/data`,
    `--server.http.listen-addr=127.0.0.1:${port}`, '--store.enabled',
  ], {
    stdio: ['ignore', 'ignore', 'inherit'],
    env: {
      ...process.env, DOCKER_HOST: `unix://${folder}/docker.sock`,
      STORE_URL: `${address}/loki/api/v1/push`, RECEIVER_URL: `http://127.0.0.1:${port + 1}/`,
      FAKETIME_TIMESTAMP_FILE: `${folder}/clock`, FAKETIME_NO_CACHE: '1', NO_FAKE_STAT: '1',
    },
  });
  process.on('exit', () => node.kill('SIGKILL'));
  await awaitReady(address);
  await sleep(15_000); // for the history: a deploy counts only if the node has seen the version before it

  while (played < storySeconds) {
    moveClock(stepSeconds);
    await sleep(stepPause);
  }
  setInterval(() => moveClock(0), 1000).unref();
  const stop = () => {
    node.kill();
    return once(node, 'exit');
  };
  return { address, now, stop };
}
