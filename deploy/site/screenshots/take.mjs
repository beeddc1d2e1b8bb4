#!/usr/bin/env node
// Takes the manual's screenshots again, into docs/images. See docs/contributing/releases.md.
//   tests/layer.sh node deploy/site/screenshots/take.mjs
// WEIR names another binary, PLAYWRIGHT another folder of playwright-core, and PORT the first of two free ports.
import { mkdtempSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { hostname, tmpdir } from 'node:os';
import { fileURLToPath } from 'node:url';
import { startServer } from './server.mjs';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const {
  WEIR = `${root}src/Node/bin/Release/net10.0/weir`,
  PLAYWRIGHT = `${root}tests/EndToEnd.Tests/bin/Release/net10.0/.playwright/package`,
  PORT = '12380',
} = process.env;
const { chromium } = createRequire(import.meta.url)(PLAYWRIGHT);

/** The name of each picture, its screen, and the steps until the screen shows what the manual describes. */
const pictures = [
  ['overview', 'flow', page => page.getByLabel('Failing services').waitFor()],
  ['flow', 'flow', async page => {
    await page.getByRole('button', { name: 'Dropped by your rules' }).click();
    await page.locator('.river small').getByText('lines/s').first().waitFor();
    await page.locator('#river').evaluate(heading => {
      heading.closest('main').style.paddingBottom = '20rem';
      heading.style.scrollMarginTop = '2rem';
      heading.scrollIntoView();
    });
  }],
  ['errors', 'errors?since=1h', page => page.locator('.kinds li').first().waitFor()],
  ['error', 'errors?since=1h', async page => {
    await page.locator('.kinds').getByText('NullPointerException').click();
    await page.locator('.onset').waitFor();
  }],
  ['logs', 'logs?since=1h&filter=checkout', page => page.locator('.facets button').first().waitFor()],
  ['service', 'services/shop%2Fmailer', page => page.getByText('crashed with exit code 1').waitFor()],
  ['alerts', 'alerts', page => page.getByRole('table', { name: 'Rules' }).waitFor()],
  ['tail', 'tail', async page => {
    await page.locator('.line').nth(14).waitFor();
    await page.getByRole('button', { name: 'Freeze' }).click();
    await page.locator('.line > summary', { hasText: 'GET /orders' }).first().click();
  }],
  ['xray', 'xray', async page => {
    await page.getByLabel('Which line').fill('"GET /orders"');
    await page.getByRole('button', { name: 'Capture the next line' }).click();
    await page.locator('.steps').waitFor();
  }],
];

const folder = mkdtempSync(`${tmpdir()}/weir-screenshots-`);
process.on('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 5 }));
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

const server = await startServer(WEIR, folder, Number(PORT));
const browser = await chromium.launch({ executablePath: '/usr/bin/chromium', args: ['--no-proxy-server'] });
const page = await browser.newPage({ viewport: { width: 1360, height: 900 }, timezoneId: 'UTC', locale: 'en-GB' });
page.setDefaultTimeout(150_000); // after a failure, the Overview asks for the errors again a minute later
await page.clock.setSystemTime(server.now());
for (const [name, screen, prepare] of pictures) {
  await page.goto(`${server.address}/#/${screen}`);
  await prepare(page);
  await page.locator('[aria-busy]').first().waitFor({ state: 'detached' });
  await page.mouse.move(0, 0);
  const text = await page.locator('main').innerText();
  const leak = [root, folder, hostname()].find(word => text.includes(word));
  if (leak) throw new Error(`${name}.png would show ${leak}, which belongs to this machine`);
  // The version would date the pictures.
  await page.locator('aside .node').evaluate(node => { node.hidden = true; });
  await page.screenshot({ path: `${root}docs/images/${name}.png` });
  await page.locator('main').evaluate(main => main.removeAttribute('style')); // the padding of the flow
  console.log(`docs/images/${name}.png`);
}
await browser.close();
await server.stop();
process.exit(0);
