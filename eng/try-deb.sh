#!/bin/bash
# Installs the package of out/packages in a clean Debian, boots that, has its service keep a program's pages over an upgrade, and purges it. As root.
set -euo pipefail
cd "$(dirname "$0")/.."
place=$(mktemp -d)
trap 'rm -rf --one-file-system "$place"' EXIT
box=$place/box
mmdebstrap --quiet --variant=minbase --include=systemd-sysv,dbus,adduser,libstdc++6,zlib1g,libssl3,gcc,libc6-dev,pkgconf "$(. /etc/os-release && echo "$VERSION_CODENAME")" "$box" > "$place/log" 2>&1 \
    || { cat "$place/log" >&2; exit 1; }
mkdir "$box/try"
cp out/packages/rum_*_amd64.deb "$box/try/rum.deb"
dpkg-deb -R "$box/try/rum.deb" "$place/newer"
sed -i 's/^Version: .*/&+newer/' "$place/newer/DEBIAN/control"
dpkg-deb --root-owner-group -Znone -b "$place/newer" "$box/try/newer.deb" > "$place/log"
sed -n '/^```c$/,/^```$/{/^```/!p}' README.md > "$box/try/program.c"

# Has pages in the silo, of which its cache holds few, and reads all of them when it is told to go on.
cat > "$box/try/keeper.c" << 'KEEPER'
#include <rum.h>
#include <stdio.h>

int main(void)
{
    enum { PAGES = 16384, WORDS = 1024 };
    if (rum_init(NULL) != 0) { fprintf(stderr, "%s\n", rum_last_error()); return 1; }
    unsigned (*pages)[WORDS] = rum_alloc(sizeof(unsigned[PAGES][WORDS]));
    if (pages == NULL) { fprintf(stderr, "%s\n", rum_last_error()); return 1; }
    for (unsigned i = 0; i < PAGES; i++) pages[i][i % WORDS] = i + 1;
    puts("kept");
    fflush(stdout);
    getchar();
    unsigned wrong = 0;
    for (unsigned i = 0; i < PAGES; i++) wrong += pages[i][i % WORDS] != i + 1;
    printf("%d pages read, %u wrong\n", PAGES, wrong);
    return wrong == 0 ? rum_end() : 1;
}
KEEPER

cat > "$box/try/try.sh" << 'TRY'
set -eu
export RUM_MACHINES=/etc/rum/machines.csv RUM_FAULT=inline RUM_CACHE=4M PATH=/usr/sbin:/usr/bin:/sbin:/bin
up() { for _ in $(seq 600); do rum status > status 2>&1 && grep -q '1 up' status && return; sleep 0.1; done; cat status; journalctl -u rum --no-pager; return 1; }
say() { echo "$1: $2"; }
cd /try

dpkg -i rum.deb
[ "$(stat -c %U /var/lib/rum)" = rum ]
[ ! -e /usr/include/Location.h ]
for page in rum rum-silo rum-kvs rum-s3; do [ -s /usr/share/man/man1/$page.1.gz ]; done
sed -i 's/"4G"/"512M"/' /etc/rum/silo.json
setpriv --reuid rum --regid rum --clear-groups rum cluster init --data /var/lib/rum
rum key operator --key-file /var/lib/rum/cluster.key > operator.key
export RUM_KEY_FILE=/try/operator.key
systemctl enable --now rum
up
grep -q 'clients without a key are refused' status
say "systemctl is-active rum" "$(systemctl is-active rum)"
say "rum status" "$(grep '^silos' status)"
for program in program keeper; do gcc $program.c -o $program $(pkg-config --cflags --libs rum); done
./program > said
grep -qx '42 42' said
say "README's program" "$(cat said)"

mkfifo go
./keeper < go > kept &
keeper=$!
exec 3> go
until grep -q kept kept; do kill -0 $keeper; sleep 0.1; done
silo=$(systemctl show -P MainPID rum)
dpkg -i newer.deb
grep -q 512M /etc/rum/silo.json
[ "$(systemctl show -P MainPID rum)" = "$silo" ]
echo >&3
wait $keeper
say "a program over the upgrade to $(dpkg-query -W -f='${Version}' rum)" "$(tail -1 kept)"
rum file cp /etc/os-release rum:kept
systemctl restart rum
up
rum file cat kept/os-release | cmp - /etc/os-release
./program > said
grep -qx '42 42' said
say "rum status after systemctl restart rum" "$(grep '^silos' status)"

apt-get purge -q -y rum > purged
[ ! -e /etc/rum ]
[ -s /var/lib/rum/cluster.key ]
find /var/lib/rum/snapshots -name '*.rumsnap' | grep -q .
[ "$(systemctl is-active rum)" = inactive ]
say "apt-get purge rum" "no service or settings left; the key and the snapshots stay"
TRY
cat > "$box/etc/systemd/system/try.service" << 'UNIT'
[Unit]
After=multi-user.target
SuccessAction=exit
FailureAction=exit
[Service]
Type=oneshot
ExecStart=/bin/sh /try/try.sh
StandardOutput=file:/try/log
StandardError=inherit
TimeoutStartSec=15min
UNIT
mkdir -p "$box/etc/systemd/system/default.target.wants"
ln -s ../try.service "$box/etc/systemd/system/default.target.wants/"

# A network of its own, in which nothing but a loopback is. The .NET runtime isn't one of Debian's packages.
code=0
systemd-nspawn --quiet --boot --directory "$box" --machine "rum-try-$$" --private-network --register=no --keep-unit --console=pipe \
    --bind-ro="$(dirname "$(readlink -f "$(command -v dotnet)")"):/usr/share/dotnet" < /dev/null > "$place/log" 2>&1 || code=$?
cat "$box/try/log" || tail -50 "$place/log"
[ "$code" = 0 ] || { echo "The test exited with $code" >&2; exit 1; }
echo "Installed, booted, upgraded and purged: $(basename out/packages/rum_*_amd64.deb)"
