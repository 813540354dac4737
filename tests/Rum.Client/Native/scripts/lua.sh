# What $1, a build of rum-lua, and lua5.4 answer to the same words and input: says where they differ, then how many were compared.
here=$(mktemp -d) count=0
mkdir "$here/ours" "$here/theirs"
ln -s "$1" "$here/ours/lua"
ln -s /usr/bin/lua5.4 "$here/theirs/lua"
cd "$here" || exit 1
printf 'print(#arg, arg[0], arg[1], arg[-1], ...) return 5' > words.lua
printf 'error("bad")' > error.lua
printf 'error({})' > table.lua
printf 'error(setmetatable({}, {__tostring = function() return "object" end}))' > object.lua
printf 'os.exit(7)' > exit.lua
printf 'x = = 1' > syntax.lua
printf 'return 1' > module.lua

answer() { folder=$1; shift; printf "$input" | PATH="$here/$folder:$PATH" lua "$@" 2>&1; echo "exit code $?"; }
same() { # input, words
    input=$1
    shift
    ours=$(answer ours "$@" | grep -v ^usage) theirs=$(answer theirs "$@" | grep -v ^usage) count=$((count + 1))
    [ "$ours" = "$theirs" ] || printf 'input "%s", words "%s":\n%s\ninstead of\n%s\n' "$input" "$*" "$ours" "$theirs"
}

for file in words error table object exit syntax absent; do same '' $file.lua x y; done
same '' -e 'print(1)' words.lua x
same '' -e 'print(2)' -e 'print(3)'
same '' '-eprint(4)'
same '' -e 'error()'
same '' -e 'error(nil)'
same '' -l module -e 'print(module)'
same '' -lmodule -e 'print(module)'
same '' -l name=module -e 'print(name)'
same '' -l absent
same '' -W -e 'warn("careful")'
same '' -e 'warn("careful")'
same '' -E -e 'print(package.path, package.cpath)'
same '' -e 'setmetatable({}, {__gc = function() print("closed") end})'
same '' -e 'print(collectgarbage("incremental"))'
same '' -- words.lua x
same '' -v
same '' -e
same '' -z
same '' --word
same '' -ix
same 'print(5, ...)'
same 'print(5, ...)' - x y
same '1 + 2\n= 4\nx = 5\nx\nfor i = 1, 2 do\nprint(i)\nend\nerror("bad")\nx = = 3\n"a", nil, 3\n' -i
same '' -i words.lua
same 'os.exit(3)\n' -i
for LUA_INIT in 'print("first")' 'error("bad")' @words.lua; do
    export LUA_INIT
    same '' -e 'print(6)'
    same '' -E -e 'print(6)'
done
rm -r "$here"
echo "$count compared"
