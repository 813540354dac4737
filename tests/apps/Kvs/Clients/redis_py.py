"""A short real workload of Python's redis client. Usage: redis_py.py PORT"""
import sys
import redis

client = redis.Redis(port=int(sys.argv[1]), decode_responses=True)
assert client.set("greeting", "hello", ex=100) and client.get("greeting") == "hello" and 0 < client.ttl("greeting") <= 100
with client.pipeline() as pipe:
    for i in range(1000):
        pipe.set(f"py:{i}", i)
    pipe.incrby("py:total", 5)
    assert pipe.execute()[-1] == 5
assert client.mget("py:0", "py:999", "py:nothing") == ["0", "999", None]
client.hset("user:1", mapping={"name": "Ada", "age": "36"})
assert client.hgetall("user:1") == {"name": "Ada", "age": "36"}
client.rpush("queue", "a", "b")
assert client.blpop("queue", timeout=1) == ("queue", "a")
client.zadd("scores", {"x": 1.5, "y": 2})
assert client.zrange("scores", 0, -1, withscores=True) == [("x", 1.5), ("y", 2.0)]


def raise_balance(pipe):
    balance = int(pipe.get("balance") or 0)
    pipe.multi()
    pipe.set("balance", balance + 10)


assert client.transaction(raise_balance, "balance") == [True]
with client.lock("lock", timeout=60):
    assert client.exists("lock")
assert client.register_script("return redis.call('INCRBY', KEYS[1], ARGV[1])")(keys=["balance"], args=[5]) == 15
subscriber = client.pubsub()
subscriber.subscribe("news")
assert subscriber.get_message(timeout=60)["type"] == "subscribe"
client.publish("news", "hi")
assert subscriber.get_message(timeout=60)["data"] == "hi"
assert sum(1 for _ in client.scan_iter("py:*", count=200)) == 1001
assert client.info()["redis_version"] and client.dbsize() > 1000
print("fine")
