# The settings of $1, a build of rum-lua, stand above the library's variables, and a wrong one of either ends it.
lua=$1 machines=$RUM_MACHINES
remote='print(require("rum").open("settings", 4096) and "remote")'
RUM_MACHINES=/absent "$lua" --machines "$machines" -e "$remote"
RUM_MACHINES=/absent RUM_CACHE=much "$lua" --machines="$machines" --cache=2M -e "$remote"
echo '{ "cache": "2M" }' | RUM_CACHE=much "$lua" --config /dev/stdin -e "$remote"
said=$("$lua" --lease 2>&1)
echo "$? $(echo "$said" | grep -c -e '--lease needs a value')"
said=$("$lua" --standby -e 'print("ran")' 2>&1)
echo "$? $(echo "$said" | grep -c 'name: missing')"
said=$(RUM_COPIES=many "$lua" -e 'print("ran")' 2>&1)
echo "$? $(echo "$said" | grep -c RUM_COPIES)"
