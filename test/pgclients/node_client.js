// node-postgres: parameters without types, named statements, a cursor, several statements at once.
const assert = require('node:assert');
const { Client } = require('pg');
const Cursor = require('pg-cursor');

async function main(url) {
  const client = new Client({ connectionString: url });
  await client.connect();
  const rows = async (text, values) => (await client.query({ text, values, rowMode: 'array' })).rows;
  assert.deepEqual(await rows('SELECT i4, amount, words, doc FROM every WHERE i4 = $1', [2]), [[2, '1.50', ['a', 'b c'], { a: [1, null] }]]);
  assert.deepEqual(await rows('SELECT count(*) FROM big WHERE id = ANY($1) OR note = ANY($2)', [[1, 2], ['note 3', 'x "y"']]), [['3']]);
  for (const least of [1, 2]) {
    const named = await client.query({ name: 'first', text: 'SELECT id FROM big WHERE id < $1', values: [least] });
    assert.equal(named.rows.length, least);
  }
  const cursor = client.query(new Cursor('SELECT id FROM big WHERE id < $1', [250]));
  const sizes = [];
  for (let part; (part = await cursor.read(100)).length; ) sizes.push(part.length);
  assert.deepEqual(sizes, [100, 100, 50]);
  await cursor.close();
  await assert.rejects(client.query('SELECT nope FROM big'), { code: '42703', position: '8' });
  assert.equal((await client.query('SELECT 1; SELECT 2')).length, 2);
  await client.end();
  console.log('ok');
}

main(process.argv[2]).catch((error) => {
  console.error(error);
  process.exit(1);
});
