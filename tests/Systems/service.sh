#!/bin/bash
# In a QEMU guest: starts rum.service under systemd and udev, with one port on VFIO and one on a raw socket.
# usage: service.sh PREFIX
set -euo pipefail
fail() { echo "$*" >&2; cat /run/silo.log >&2; exit 1; }
node() { echo "/dev/vfio/$(basename "$(readlink "/sys/bus/pci/devices/$1/iommu_group")")"; }
nic=0000:01:00.0 disk=0000:00:1f.2 units=/run/units
: > /run/silo.log

getent passwd rum > /dev/null || useradd --system --user-group rum
echo vfio-pci > /sys/bus/pci/devices/$disk/driver_override
echo $disk > /sys/bus/pci/drivers_probe
install -D -m 644 -t /run/udev/rules.d "$1/lib/udev/rules.d/60-rum.rules"
/lib/systemd/systemd-udevd --daemon
udevadm trigger --settle --subsystem-match=vfio
owners=$(stat -c '%G %a' "$(node $nic)" "$(node $disk)" | xargs)
echo "The NIC's and the disk's VFIO groups: $owners"
[ "$owners" = "rum 660 root 600" ] || fail "The udev rule should match only the NIC."
/lib/systemd/systemd-sysctl "$1/lib/sysctl.d/10-rum.conf"

cp -rT "$1/share/rum/etc" /etc/rum
install -d -o rum /run/data
install -D -m 644 -t $units "$1/lib/systemd/system/rum.service"
cat >> $units/rum.service << UNIT
[Service]
$(grep ^AmbientCapabilities= docs/operating/linux.md)
Environment=RUM_SILO_INIT=true RUM_SILO_DATA=/run/data RUM_SILO_MEMORY=128M RUM_SILO_PLANE=static RUM_SILO_TRANSPORT=dpdk
Environment="RUM_SILO_DPDK=-a $nic --vdev=net_af_packet0,iface=eth0"
StandardOutput=append:/run/silo.log
ExecStopPost=+/bin/touch /run/stopped
UNIT
for name in sysinit basic shutdown; do printf '[Unit]\nDefaultDependencies=no\n' > $units/$name.target; done
mount -t cgroup2 none /sys/fs/cgroup
env -i container=test SYSTEMD_UNIT_PATH=$units SYSTEMD_GENERATOR_PATH=/nonexistent \
    unshare --pid --fork --kill-child --mount-proc /lib/systemd/systemd --unit=rum.service &
until grep -q ' under the name ' /run/silo.log; do
    [[ -e /proc/$! && ! -e /run/stopped ]] || fail "The service stopped."
    sleep 2
done
for port in $nic net_af_packet0; do grep -F "$port" /run/silo.log || fail "The silo does not use $port."; done
if grep -q 'socket buffers' /run/silo.log; then fail "The silo's socket buffers are too small."; fi
