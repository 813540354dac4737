# A sorted table of $1 pairs.
lua5.4 - "$1" <<'LUA'
local pairs = {}
for i = 1, tonumber(arg[1]) do pairs[i] = { i, tostring(i * 7919 % 100003) } end
table.sort(pairs, function(a, b) return a[2] < b[2] or a[2] == b[2] and a[1] < b[1] end)
local sum = 0
for i = 1, #pairs, 10 do sum = sum * 31 % 1000003 + pairs[i][1] end
print(sum, #pairs)
LUA
