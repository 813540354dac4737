local count, texts, seed, sum = 20000 * SCALE, {}, 42, 0
local function random(n)
    seed = seed * 16807 % 2147483647
    return seed % n + 1
end
for i = 1, count do texts[i] = ("line %d of %d, "):format(i, random(1000)):rep(10 + random(20)) end
for _ = 1, 50000 * SCALE do sum = sum + #texts[math.min(random(count), random(count), random(count))]:match("of (%d+)") end
table.sort(texts)
print(sum, texts[1], texts[#texts])
