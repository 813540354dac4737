-- One script a line. ScriptComparisonTests runs each with the keys k and l and the arguments 10 and "a\0b".
-- Numbers
return 'job:' .. cjson.decode('{"id":5}').id
return {'w' .. 1700000040 / 60, 'n' .. 10 / 2, tostring(2^53), tostring(1e15), tostring(0.1), tostring(-7 % 3)}
return {string.format('%d %5.2f %x %q %g', 7 / 2, 1 / 3, 255, 'a\0\n', 1e20), tonumber('0x10'), tonumber('z', 36)}
return {3.99, -3.99, 2^62, 1e30, -1e30, 0 / 0, 1 / 0, -0.5}
math.randomseed(42) return {tostring(math.random()), math.random(1000), math.random(-5, 5)}
math.randomseed(-1) return math.random(2^30)
return math.random(0)
return math.random(2, 1)
return math.random(1, 2, 3)
local o = {} for i, n in ipairs{5, -5, 0, -0.0, 0.1, 1e15, 1e17, 2^53, 1 / 3, 1 / 0, 1e-7} do o[i] = redis.call('ECHO', n) end return o
-- Libraries
local o = {} for k, v in pairs(_G) do if k:sub(1, 2) ~= '__' then o[#o + 1] = k .. type(v) end end table.sort(o) return o
local o = {} for _, l in ipairs{'string', 'table', 'math', 'coroutine', 'bit', 'cjson', 'struct', 'redis'} do for k, v in pairs(_G[l]) do o[#o + 1] = l .. k .. (type(v) == 'number' and v or type(v)) end end table.sort(o) return o
return {_VERSION, table.getn{1, 2}, table.maxn{[5] = 1}, math.mod(7, 3), math.pow(2, 10), select('#', unpack({}, 1, 3))}
return (function(...) return arg.n end)(1, 2)
return {KEYS, ARGV, #ARGV[2], ARGV[1] + 1}
KEYS[1] = 'x' table.insert(ARGV, 'y') return {KEYS, ARGV}
return {bit.band(255, 15), bit.bxor(2^32 + 5, 1), bit.lshift(1, 31), bit.tohex(255), bit.tohex(-1, -4), bit.tohex(1, -2^31), bit.tohex(171, 2^32 - 2)}
return {('a,b'):gsub('%a', '<%0>'), ('a.b'):find('.', 1, true), ('k=v'):match('(%w+)=(%w+)')}
local o = {} for w in ('a b'):gmatch('%S+') do o[#o + 1] = w end return o
return string.find()
return ('a'):match('[')
return #string.rep('a', 300000):match(string.rep('a', 300000))
return {unpack({}, 0, 2^31 - 1)}
return {unpack({}, -2^31, 2^31 - 1)}
return #{unpack({}, 1, 8001)}
return unpack()
local c = coroutine.wrap(function(a) coroutine.yield(redis.call('ECHO', a)) return 2 end) return {c('x'), c()}
return coroutine.yield()
return {loadstring('return 1 + ...')(2), select(2, loadstring('x x')), select(2, loadstring('x x', '=name'))}
return select(2, loadstring(string.dump(function() end), 'dumped'))
local p = {'return ', 4, '2'} return load(function() collectgarbage() return table.remove(p, 1) end)()
return {type((load(function() return {} end))), type((load(function() error('no') end)))}
collectgarbage('stop') return {collectgarbage('count') > 0, collectgarbage('setpause', 200)}
-- cjson
return cjson.encode(cjson.decode('{"a":null}'))
return {cjson.encode{}, cjson.encode{1, 2.5, 'a/\n\0', true}, cjson.encode{[1] = 1, [3] = 3}, cjson.encode(2^53), cjson.encode{[0] = 1}}
return {cjson.decode('[1,null,"\\u00e9\\ud83d\\ude00",1e3,{}]'), cjson.decode('null') == cjson.null}
return cjson.decode('{"a":')
return cjson.encode{[100] = 1}
return cjson.encode(0 / 0)
return cjson.encode(type)
local t = {} t[1] = t return cjson.encode(t)
return cjson.decode(string.rep('[', 2000))
local j = cjson.new() j.encode_number_precision(3) return {j.encode(1 / 3), cjson.encode(1 / 3)}
-- cmsgpack
local o = {} for e = 0, 65 do for d = -1, 1 do o[#o + 1] = cmsgpack.pack(2^e + d, -2^e + d) end end return o
local o = {} for e = 0, 65 do for d = -1, 1 do o[#o + 1] = string.format('%.17g %.17g', cmsgpack.unpack(cmsgpack.pack(2^e + d, -2^e + d))) end end return o
return {cmsgpack.pack(0.5, 0.1, 1 / 0, -1 / 0, 1e300, -0.0, nil, true, false, type), tostring(cmsgpack.unpack(cmsgpack.pack(0.1)))}
local o = {} for i, n in ipairs{0, 31, 32, 255, 256, 65535, 65536} do local p = cmsgpack.pack(string.rep('a', n)) o[i] = {p:sub(1, 6), #cmsgpack.unpack(p)} end return o
local o = {} for i, n in ipairs{0, 15, 16, 65535, 65536} do local a, m = {}, {} for j = 1, n do a[j] = j m[-j] = j end a, m = cmsgpack.pack(a), cmsgpack.pack(m) o[i] = {redis.sha1hex(a), #m, m:byte(), #cmsgpack.unpack(a), cmsgpack.unpack(m)[-n]} end return o
return {cmsgpack.pack{a = {1, {b = 2}}}, cmsgpack.pack{[2] = 1}, cmsgpack.pack{[1.5] = 1}, cmsgpack.pack{[0] = 1}}
local t = {} t[1] = t return cmsgpack.pack(t)
local o = {} for b = 0, 255 do local ok, v = pcall(cmsgpack.unpack_one, string.char(b) .. string.rep('\1', 40)) o[b + 1] = tostring(v) end return o
return {cmsgpack.unpack('\207\255\255\255\255\255\255\255\255\146\1\161a'), cmsgpack.unpack('')}
return {{cmsgpack.unpack_one('\1\2\3')}, {cmsgpack.unpack_one('\1\2\3', 2)}, {cmsgpack.unpack_limit('\1\2\3', 2, 0)}, {cmsgpack.unpack_limit('\1\2\3', 0, 1)}, {cmsgpack.unpack_limit('\1\2', 0)}}
return cmsgpack.unpack('\146\1')
return cmsgpack.unpack('\219\255\255\255\255')
return cmsgpack.unpack('\221\255\255\255\255')
return cmsgpack.unpack('\129\192\1')
return cmsgpack.unpack(string.rep('\1', 9000))
return cmsgpack.unpack_one('a', 5)
return cmsgpack.unpack_limit('a', -1)
return cmsgpack.pack()
-- struct
local o = {} for _, e in ipairs{'', '<', '>'} do for _, f in ipairs{'b', 'B', 'h', 'H', 'i', 'I', 'l', 'L', 'T', 'i1', 'I3', 'i3', 'i7', 'I8', 'I12', 'f', 'd'} do for _, n in ipairs{0, 1, -1, 200, -70000.5, 2^40 + 3, 2^63} do local p = struct.pack(e .. f, n) o[#o + 1] = p .. string.format('%.17g %d', struct.unpack(e .. f, p)) end end end return o
return {struct.pack('!4 b i b d', 1, 2, 3, 4), struct.pack('!bxh c3 s c0 c', 1, 2, 'abcd', 'ef', 'gh', 'ij'), struct.pack('')}
return {struct.size('!bd'), struct.size('bd'), struct.size('!2 b i8 c5 x'), struct.size(''), struct.size('!bi3')}
return {struct.unpack('Bc0 s x c2', '\2abcd\0-ef')}
return {struct.unpack('!4 b i', '..\1.\2\0\0\0', 3)}
return struct.pack('z')
return struct.pack('i')
return struct.pack('i33', 1)
return struct.pack('i99999999999', 1)
return struct.pack('!3b', 1)
return struct.pack('c5', 'abc')
return struct.unpack('i', 'abc')
return struct.unpack('b', 'abc', 0)
return struct.unpack('b', 'abc', -1)
return struct.unpack('b', 'abc', 5)
return struct.unpack('s', 'abc')
return struct.unpack('c0', 'abc')
return struct.unpack('bc0', '\255bc')
return struct.size('s')
return struct.size('c0')
-- Results
return
return 1, 2
return {1, nil, 2}
return {true, false, 'a', {}, {{2}}, type, cjson.null, a = 1}
redis.setresp(3) return {true, false}
return {{ok = 'fine\r\nnow'}, {err = 'MY error\n'}, {err = 'a\0b'}, {ok = 1}, {err = 1, 5}, {err = 'E x', ok = 'y'}}
return {err = 'plain'}
return {{double = 3.5}, {double = 0.1}, {double = 1 / 0}, {double = -1 / 0}, {double = 1e17}, {double = '1'}}
return {{big_number = '12\n3'}, {verbatim_string = {format = 'txt', string = 'a\0b'}}, {verbatim_string = {format = 'a', string = ''}}, {verbatim_string = {format = 'txt'}}}
return {{map = {a = {1}}}, {set = {a = 1}}, {map = {}}, {map = {[{1}] = 2}}, {set = 1}}
return setmetatable({}, {__index = function() return 'a' end})
return {redis.status_reply('a b'), redis.status_reply(), redis.status_reply(1), redis.error_reply('a', 'b')}
return {redis.error_reply('LOCKED by another'), redis.error_reply('word'), redis.error_reply('-A b'), redis.error_reply(''), redis.error_reply('A \nb\r\n').err}
-- Commands
return {redis.call('SET', KEYS[1], ARGV[2]), redis.call('GET', KEYS[1]), redis.call('GET', 'none'), redis.call('PING').ok}
redis.call('RPUSH', 'l', 1, 2.5) return {redis.call('LRANGE', 'l', 0, -1), redis.call('MGET', 'none', 'k'), type(redis.call('LLEN', 'l'))}
redis.call('HSET', 'h', 'f', 1) redis.call('SADD', 's', 'm') redis.call('ZADD', 'z', 1.5, 'm') return {redis.call('HGETALL', 'h'), redis.call('SMEMBERS', 's'), redis.call('ZSCORE', 'z', 'm')}
redis.setresp(3) return {redis.call('HGETALL', 'h').map.f, redis.call('SMEMBERS', 's').set.m, redis.call('ZSCORE', 'z', 'm'), type(redis.call('GET', 'none'))}
return type(redis.call('GET', 'none'))
return redis.call('INCR', 'l')
return {redis.pcall('INCR', 'l'), redis.pcall('INCR', 'k').err}
return {pcall(redis.call, 'INCR', 'l')}
return {xpcall(function() redis.call('INCR', 'l') end, function(e) return e.err end)}
return redis.call('NONE')
return redis.call('GET')
return redis.call()
return redis.call('GET', nil)
return {redis.pcall(), redis.pcall('GET', {}), redis.pcall('GET', true), redis.pcall(5)}
return {redis.pcall('MULTI'), redis.pcall('EVAL', 'return 1', 0), redis.pcall('EVAL_RO', 'return 1', 0), redis.pcall('SCRIPT', 'FLUSH'), redis.pcall('SUBSCRIBE', 'a')}
return {redis.sha1hex(''), redis.sha1hex(12), redis.sha1hex({}), redis.sha1hex('a\0b')}
return redis.sha1hex()
return {redis.log(redis.LOG_DEBUG, 'a', 1, {}), redis.replicate_commands(), redis.breakpoint(), redis.debug('a'), redis.set_repl(redis.REPL_ALL)}
return redis.log(1)
return redis.log('a', 'b')
return redis.log(9, 'b')
return redis.setresp()
return redis.setresp(4)
return redis.set_repl()
return redis.set_repl(9)
return redis.acl_check_cmd('GET', 'k')
return redis.acl_check_cmd('NONE')
return redis.acl_check_cmd()
-- Errors
x x
return 'unfinished
error('text')
error('two\nlines', 0)
error()
error(5)
error({err = 'MY error'})
error(redis.error_reply('MY error'))
assert(false)
return nil + 1
return {pcall(error, {err = 'a'})}
return {pcall(error)}
local function f() return 1 + f() end return f()
local function f() return ('a'):gsub('a', f) end return f()
local function f() return coroutine.wrap(f)() end return (pcall(f))
return loadstring('return ' .. string.rep('(', 500))
-- Read-only globals
x = 1
function f() end
return x
return os
return _G[nil]
KEYS = {}
redis = nil
redis.call = nil
string.len = nil
cjson.encode = nil
rawset(_G, 'x', 1)
table.insert(math, 1)
setmetatable(_G, nil)
setmetatable(cmsgpack, {})
getmetatable(_G).__index = nil
getmetatable('').__index = nil
return {rawget(_G, 'x'), (pcall(function() bit.x = 1 end))}
