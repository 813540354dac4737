local function tree(depth, value)
    if depth == 0 then return { value } end
    return { value, tree(depth - 1, 2 * value), tree(depth - 1, 2 * value + 1) }
end
local function sum(node) return node[2] and node[1] + sum(node[2]) + sum(node[3]) or node[1] end
local kept, total = tree(15 + math.floor(math.log(SCALE, 2)), 1), 0
for i = 1, 40 * SCALE do total = total + sum(tree(10, i)) end
print(total + sum(kept) + sum(kept))
