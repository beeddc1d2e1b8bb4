// An hour on a server with two Compose projects: a deploy brings a bug, a mailer crashes once, and a database dies.

export const historySeconds = 5400; // before the node starts, so that it can tell new errors from usual ones
export const storySeconds = historySeconds + 3600;

const apiDeploy = storySeconds - 1500;
const mailerDeploy = storySeconds - 600;
const mailerCrash = storySeconds - 450;
const databaseCrash = storySeconds - 300;

const images = {
  'shop/gateway': 'nginx:1.27', 'shop/api': 'api:41', 'shop/db': 'postgres:17', 'shop/mailer': 'mailer:7',
  'blog/web': 'blog:12', 'blog/db': 'postgres:17',
};

const trace = `java.lang.NullPointerException: Cannot invoke "Coupon.rate()" because "coupon" is null
\tat shop.api.Pricing.applyDiscount(Pricing.java:88)
\tat shop.api.Pricing.total(Pricing.java:41)
\tat shop.api.CheckoutService.placeOrder(CheckoutService.java:132)
\tat shop.api.CheckoutController.post(CheckoutController.java:57)
\tat java.base/java.lang.Thread.run(Thread.java:1583)`;

/** Scattered, but the same in each run. */
const pick = (second, below) => Math.floor(Math.abs(Math.sin(second) * 1e6) % below);

function writeShop(log, second, postgres) {
  const order = 4000 + second;
  const took = 8 + pick(second, 90);
  const gateway = (level, msg, status) =>
    log('shop/gateway', JSON.stringify({ level, msg, status, took_ms: took, request_id: `r${pick(second, 1e6)}` }));
  if (second >= apiDeploy + 60 && second % 13 === 0) {
    log('shop/api', `ERROR Checkout failed for order ${order}\n${trace}`);
    gateway('error', 'POST /checkout: the upstream has failed', 500);
  } else if (pick(second, 10) < 6 + 2 * Math.sin(second / 300)) {
    log('shop/api', took > 95 ? `WARN slow query for order ${order}` : `INFO order ${order} read in ${took} ms`);
    gateway('info', `GET /orders/${order}`, 200);
  }
  if (second % 5 === 0) log('shop/gateway', '{"level":"info","msg":"GET /health","status":200}');
  if (second % 20 === 0) log('shop/db', `${postgres} LOG:  checkpoint complete: wrote ${took} buffers`);
  if (second % 900 === 400) {
    log('shop/db', `${postgres} ERROR:  duplicate key value violates unique constraint "orders_pkey"
${postgres} DETAIL:  Key (id)=(${order}) already exists.
${postgres} STATEMENT:  INSERT INTO orders (id, total) VALUES ($1, $2)`);
  }
  if (second % 70 === 30) log('shop/mailer', `INFO sent the receipt for order ${order}`);
}

function writeBlog(log, second, postgres) {
  if (second % 15 === 0) log('blog/db', `${postgres} LOG:  checkpoint complete: wrote ${pick(second, 50)} buffers`);
  if (second === databaseCrash - 1)
    log('blog/db', `${postgres} PANIC:  could not write to file "pg_wal/xlogtemp.31": No space left on device`);
  if (pick(second, 7) > 1) return;
  log('blog/web', second > databaseCrash ? 'ERROR cannot connect to db:5432: connection refused'
    : `INFO GET /posts/${pick(second, 300)} 200`);
}

/** Plays one second of the story. After its end, the outage goes on. */
export function play(engine, second, time) {
  const log = (path, text) => engine.log(path, text, time + pick(second, 900));
  if (second === 0) for (const [path, image] of Object.entries(images)) engine.deploy(path, image, time);
  if (second === apiDeploy) {
    engine.deploy('shop/api', 'api:42', time);
    log('shop/api', 'INFO api 42 is listening on :8080');
  }
  if (second === mailerDeploy) engine.deploy('shop/mailer', 'mailer:8', time);
  if (second === mailerCrash - 2) log('shop/mailer', 'FATAL the template "receipt.html" is missing');
  if (second === mailerCrash - 1) engine.exit('shop/mailer', 1, time);
  if (second === mailerCrash) engine.start('shop/mailer', time);
  if (second === mailerCrash) log('shop/mailer', 'INFO mailer 8 has connected to the queue');
  if (second === databaseCrash) engine.exit('blog/db', 1, time);
  const postgres = `${new Date(time).toISOString().replace('T', ' ').replace('Z', ' UTC')} [31]`;
  writeShop(log, second, postgres);
  writeBlog(log, second, postgres);
}
