// A short real workload of ioredis. Usage: ioredis.js PORT, with ioredis in NODE_PATH
const assert = require('node:assert');
const Redis = require('ioredis');

async function main() {
  const client = new Redis(Number(process.argv[2]));
  assert.equal(await client.set('greeting', 'hello', 'EX', 100), 'OK');
  assert.equal(await client.get('greeting'), 'hello');
  const pipeline = client.pipeline();
  for (let i = 0; i < 1000; i++) pipeline.set(`js:${i}`, i);
  assert.equal((await pipeline.exec()).filter(([error, reply]) => !error && reply === 'OK').length, 1000);
  await client.hset('user:2', { name: 'Grace', age: 45 });
  assert.deepEqual(await client.hgetall('user:2'), { name: 'Grace', age: '45' });
  const results = await client.multi().incr('count').incr('count').exec();
  assert.deepEqual(results, [[null, 1], [null, 2]]);
  client.defineCommand('add', { numberOfKeys: 1, lua: "return redis.call('INCRBY', KEYS[1], ARGV[1])" });
  assert.equal(await client.add('count', 5), 7);
  const subscriber = new Redis(Number(process.argv[2]));
  const heard = new Promise((resolve) => subscriber.on('message', (channel, message) => resolve(message)));
  await subscriber.subscribe('news');
  await client.publish('news', 'hi');
  assert.equal(await heard, 'hi');
  let found = 0;
  for await (const keys of client.scanStream({ match: 'js:*', count: 200 })) found += keys.length;
  assert.equal(found, 1000);
  await Promise.all([client.quit(), subscriber.quit()]);
  console.log('fine');
}

main().catch((error) => { console.error(error); process.exit(1); });
