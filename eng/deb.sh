#!/bin/bash
# Makes out/packages/rum_VERSION_amd64.deb of what is built.
set -euo pipefail
cd "$(dirname "$0")/.."
version=$(eng/version.sh)
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
chmod 755 "$stage"
make --no-print-directory install DESTDIR="$stage" PREFIX=/usr > /dev/null

# Names such as Location.h would be everybody's in /usr/include.
install -d "$stage/usr/include/rum"
mv "$stage"/usr/include/*.h "$stage/usr/include/rum/"
sed -i 's|^includedir=.*|includedir=${prefix}/include/rum|' "$stage/usr/lib/pkgconfig/rum.pc"

install -d "$stage/etc" "$stage/lib" "$stage/DEBIAN"
mv "$stage"/usr/lib/{systemd,udev} "$stage/lib/"
mv "$stage/usr/share/rum/etc" "$stage/etc/rum"
install -D -m 644 eng/deb/completion.bash "$stage/usr/share/bash-completion/completions/rum"
ln -s rum "$stage/usr/share/bash-completion/completions/rum-kvs"
ln -s rum "$stage/usr/share/bash-completion/completions/rum-s3"
install -D -m 644 eng/deb/completion.zsh "$stage/usr/share/zsh/vendor-completions/_rum"
for program in rum rum-kvs rum-s3; do "out/bin/$program" "[man:$stage/usr/share/man/man1]"; done
gzip -9n "$stage"/usr/share/man/man1/*
cp -r docs README.md "$stage/usr/share/doc/rum/"
cat NOTICE LICENSE > "$stage/usr/share/doc/rum/copyright"
rm "$stage"/usr/share/doc/rum/{LICENSE,NOTICE}
install -m 755 eng/deb/postinst eng/deb/prerm eng/deb/postrm "$stage/DEBIAN/"
printf '%s\n' /etc/rum/silo.json /etc/rum/agent.json /etc/rum/machines.csv /etc/rum/swap.env > "$stage/DEBIAN/conffiles"
glibc=$(eng/glibc.sh "$stage") || [ $? = 1 ]
# Debian 13 and Ubuntu 24.04 have renamed libssl3.
cat > "$stage/DEBIAN/control" << CONTROL
Package: rum
Version: $version
Architecture: amd64
Maintainer: The RUM authors <rum@localhost>
Section: net
Priority: optional
Depends: libc6 (>= $glibc), libssl3t64 | libssl3, libstdc++6, zlib1g, adduser
Static-Built-Using: $(dpkg-query -W -f='${source:Package} (= ${source:Version}), ' libsodium-dev liblua5.1-0-dev lua-cjson-dev lua-bitop-dev | sed 's/, $//')
Recommends: aspnetcore-runtime-11.0, fuse3$(eng/dpdk-packages.sh | sed 's/^/,/; s/,/, /g')
Installed-Size: $(du -sk "$stage" | cut -f1)
Description: remote memory for programs
 Memory servers (silos) store pages that programs allocate through librum.so
 and fetch on page faults. The package includes the servers rum-kvs
 (Redis) and rum-s3. They and the command line need the ASP.NET Core 11 runtime.
CONTROL
find "$stage" -type d -exec chmod 755 {} +
chmod -R u+rwX,go+rX,go-w "$stage"
mkdir -p out/packages
dpkg-deb --root-owner-group -Zzstd -b "$stage" "out/packages/rum_${version}_amd64.deb"
