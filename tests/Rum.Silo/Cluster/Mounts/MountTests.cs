using Rum.Cluster.Tests.Features;
using Rum.Cluster.Tests.Released;

namespace Rum.Cluster.Tests.Mounts;

/// <summary><c>rum mount</c> of a directory to work in, and <c>rum file</c> beside it.</summary>
public sealed class MountTests(UserCluster cluster) : IClassFixture<UserCluster>
{
    [Fact]
    public async Task Ordinary_tools_accept_it()
    {
        Array.ForEach(["git", "rsync", "sqlite3", "fio"], Needs.Program);
        await using MountRig rig = await MountRig.StartAsync(cluster, "tools");
        await rig.RunAsync(
            $$"""
            mkdir -p source/empty
            cp -r '{{Repository.Root}}'/{include,docs} source
            cd source
            for i in 1 2 3 4 5 6; do echo "int f$i(void) { return $i; }" > f$i.c; done
            echo 'int f1(void), f6(void); int main(void) { return f1() + f6() - 7; }' > main.c
            echo 'main: main.o f1.o f2.o f3.o f4.o f5.o f6.o' > Makefile
            ln -s docs/README.md link
            ln main.c hard
            chmod 750 f1.c
            git init -q
            git add .
            git -c user.name=test -c user.email=test@localhost commit -qm all
            cd ..
            rum mount tools m
            git clone -q --no-local source m/clone
            git -C m/clone gc -q
            git -C m/clone fsck --strict
            make -s -j4 -C m/clone
            m/clone/main
            tar -cf source.tar source
            tar -xf source.tar -C m
            rsync -aH source/ m/synced
            sqlite3 m/db 'pragma journal_mode=wal; create table t as select value, randomblob(500) from generate_series(1, 9000)'
            sqlite3 m/db 'pragma mmap_size=99999999; delete from t where value % 3 = 0; vacuum' > /dev/null
            fio --output=fio.log --directory=m --size=8M --verify=crc32c --bsrange=1k-64k --rw=randwrite \
                --name=buffered --name=mapped --ioengine=mmap --bsrange=4k-64k --name=direct --ioengine=libaio --direct=1 --iodepth=8
            seq 300000 | tac | TMPDIR=m sort -n -S 1M | cmp - <(seq 300000)
            flock m/db bash -c '! flock -n m/db true'
            rum umount m
            rum mount tools m
            tar -df source.tar -C m
            test -z "$(rsync -naHci source/ m/synced)"
            git -C m/clone fsck --strict
            test -z "$(git -C m/clone status --porcelain --untracked-files=no)"
            test "$(sqlite3 m/db 'pragma integrity_check; select count(*) from t' | xargs)" = 'ok 6000'
            fusermount3 -u m
            """
        );
    }

    [Fact]
    public async Task It_shares_its_tree_with_the_library_and_has_one_writer()
    {
        await using MountRig rig = await MountRig.StartAsync(cluster, "tree");
        await rig.RunAsync(
            """
            mkdir -p tree/sub/empty
            seq 500000 > tree/sub/numbers
            ln -s sub/numbers tree/link
            chmod 700 tree/sub
            echo odd > odd
            rum file cp --directory 'a,b' odd rum:../odd
            rum file cp odd 'rum:a,b/made/for/it'
            rum file cp -r tree 'rum:a,b/tree'
            fails 'add --force' rum file cp -r tree 'rum:a,b/tree'
            rum file cp -r --force tree 'rum:a,b/tree'
            rum mount 'a,b' m
            test "$(findmnt -no SOURCE m)" = 'rum:a,b'
            diff -r tree m/tree
            cmp odd m/..%2Fodd
            cmp odd m/made/for/it
            fails "mount@$(uname -n):$(server m)" rum mount 'a,b' second
            fails 'already mounted' rum mount other m
            fails 'open for writing' rum file cp -r 'rum:a,b' early
            mv m/tree m/moved
            rum file cat 'a,b/moved/sub/numbers' | cmp - tree/sub/numbers
            exec 3<> m/open
            rm m/open
            echo kept >&3
            test "$(cat /dev/fd/3)" = kept
            fails busy rum umount m
            exec 3>&-
            fails 'not empty' rmdir m/moved
            fails 'too long' touch "m/$(printf %0256d 0)"
            fails multibyte touch m/$'\xff'
            fails 'too large' truncate -s 40P m/odd
            rum umount m
            fails 'not mounted' rum umount m
            rum file cp -r 'rum:a,b' out
            diff -r tree out/moved
            cmp odd out/..%2Fodd
            diff <(cd tree; find . -printf '%p %M %T@\n' | sort) <(cd out/moved; find . -printf '%p %M %T@\n' | sort)
            """
        );
    }

    [Fact]
    public async Task A_quota_fails_writes_and_holds_back_the_changes_of_a_mapping()
    {
        await using MountRig rig = await MountRig.StartAsync(cluster, "full");
        await rig.SetQuotaAsync("64M");
        await rig.RunAsync(
            """
            echo 1 > tiny
            rum file cp tiny rum:one
            rum file cp tiny rum:two
            rum mount full m 2> log
            test "$(df --output=size -m m | tail -1)" -eq 32
            test "$(df --output=avail -m m | tail -1)" -ge 28
            truncate -s 8M m/mapped
            fails 'No space left' dd if=/dev/urandom of=m/filler bs=4k
            test "$(stat -c %s m/filler)" -ge $((24 << 20))
            cat m/filler > /dev/null
            grep -q 'has a quota' log
            late='import os; f = os.open("m/late", os.O_WRONLY | os.O_CREAT); [os.write(f, b"x" * 200_000) for _ in range(5)]; os.system("true"); os.fsync(f)'
            fails 'No space left' /usr/bin/python3 -c "$late"
            fails 'No space left' touch m/empty{1..3000}
            head -c 8M /dev/urandom > expected
            store='import mmap, sys; f = open(sys.argv[1], "r+b"); m = mmap.mmap(f.fileno(), 0); m[:] = open("expected", "rb").read(); m.flush()'
            /usr/bin/python3 -c "$store" m/mapped &
            await 'grep -q "wait for capacity" log'
            rm m/filler
            wait $!
            touch m/empty{1..3000}
            rum umount m
            RUM_FAULT_TIMEOUT=2 rum mount full m 2> log
            cmp expected m/mapped

            truncate -s 8M m/failed
            fails 'No space left' dd if=/dev/urandom of=m/filler bs=1M
            fails 'No space left' /usr/bin/python3 -c "$store" m/failed
            rm m/filler
            dd if=m/failed iflag=nocache count=0 2> /dev/null
            fails 'Input/output error' cmp expected m/failed
            dd if=expected of=m/failed conv=notrunc 2> /dev/null
            dd if=m/failed iflag=direct bs=1M 2> /dev/null | cmp - expected
            """
        );
    }

    [Fact]
    public async Task An_ordinary_user_mounts_it_and_nobody_else_enters()
    {
        string user = string.Join(' ', OtherUser.Starter());
        await using MountRig rig = await MountRig.StartAsync(cluster, "ordinary");
        File.WriteAllText(
            rig.File("inside.sh"),
            $$"""
            mount -t tmpfs none /mnt
            mount --mkdir --bind '{{UserCluster.Built}}' /mnt/out
            cp -a /dev/fuse "$RUM_KEY_FILE" "$RUM_MACHINES" /mnt
            chown 65534 /mnt/{fuse,ordinary.key}
            mount --bind /mnt/fuse /dev/fuse
            cd /mnt
            export PATH=/mnt/out/bin:$PATH RUM_KEY_FILE=/mnt/ordinary.key RUM_MACHINES=/mnt/machines.csv
            {{user}} sh -ec 'rum mount own m; echo mine > m/file; test "$(stat -c %u m/file)" = 65534'
            if cat m/file; then exit 1; fi
            {{user}} sh -ec 'rum umount m; rum file cat own/file'
            {{user}} rum run --shm -- stat -f -c %T /dev/shm
            """
        );
        Assert.Equal("mine\nfuseblk", await rig.RunAsync("unshare --mount bash -eu inside.sh"));
    }

    [Fact]
    [Trait("kind", "long")]
    public async Task A_directory_of_the_last_release_is_migrated_whole()
    {
        string release = await ReleaseBuilds.GetAsync(ReleaseBuilds.Newest);
        await using MountRig rig = await MountRig.StartAsync(cluster, "migration");
        await rig.RunAsync(
            $$"""
            mkdir expected
            : > expected/empty
            echo small > expected/größe
            head -c 70000001 /dev/urandom > expected/large
            for file in expected/*; do dotnet '{{release}}/rum.dll' file cp "$file" rum:old; done
            rum file cat old/large | cmp - expected/large
            rum mount old m
            diff -r expected m
            for tree in expected m; do
                mkdir $tree/folder
                mv $tree/large $tree/folder
                seq 100000 | tee -a $tree/größe $tree/folder/large > $tree/new
            done
            rum umount m
            rum mount old m
            diff -r expected m
            """
        );
    }

    [Fact]
    public async Task A_signal_detaches_it_and_open_files_are_still_stored()
    {
        await using MountRig rig = await MountRig.StartAsync(cluster, "signal");
        string stored = await rig.RunAsync(
            """
            rum mount --foreground signal m 2> log &
            await 'grep -q "is mounted" log'
            exec 3> m/file
            echo before >&3
            kill $!
            await '! mountpoint -q m'
            echo after >&3
            exec 3>&-
            wait $!
            rum file cat signal/file
            """
        );
        Assert.Equal("before\nafter", stored);
    }
}
