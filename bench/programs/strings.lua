local texts, seed, sum = {}, 42, 0
local function random(n)
    seed = seed * 16807 % 2147483647
    return seed % n + 1
end
for i = 1, 20000 do texts[i] = ("line %d of %d, "):format(i, random(1000)):rep(10 + random(20)) end
for _ = 1, 50000 do sum = sum + #texts[math.min(random(20000), random(20000), random(20000))]:match("of (%d+)") end
table.sort(texts)
print(sum, texts[1], texts[#texts])
