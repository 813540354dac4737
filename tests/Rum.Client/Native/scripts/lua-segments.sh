# One run of $1, a build of rum-lua, writes a named segment; the next reads it, and asks for what can't be.
"$1" - <<'LUA'
local rum = require "rum"
assert(not rum.open("letters"))
local notes = assert(rum.open("letters", 3000001))
notes:write(1, "first")
notes:write(#notes - 3, "last")
LUA
"$1" - <<'LUA'
local notes = assert(require("rum").open("letters"))
print(#notes, notes:read(1, 5), notes:read(#notes - 3, 4))
local refused = 0
local function try(method, ...) refused = refused + (pcall(notes[method], notes, ...) and 0 or 1) end
try("read", 0, 1)
try("read", 1, -1)
try("read", #notes, 2)
try("write", #notes + 1, "x")
try("write", math.mininteger, "x")
assert(notes:flush() and notes:close() and notes:close())
try("read", 1, 1)
print(refused .. " refused")
LUA
