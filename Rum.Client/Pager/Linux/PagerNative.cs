using System.Runtime.InteropServices;

namespace Rum.Pager.Linux;

/// <summary>The C library calls of the pager, C names kept. Those that can block keep the GC transition.</summary>
internal static unsafe partial class PagerNative
{
    internal const int ProtNone = 0,
        ProtRead = 1,
        ProtWrite = 2;
    internal const int MapShared = 1,
        MapPrivate = 2,
        MapFixed = 0x10,
        MapAnonymous = 0x20,
        MapNoReserve = 0x4000;
    internal const int MadvDontNeed = 4,
        MadvDontFork = 10,
        MadvNoHugePage = 15,
        MadvDontDump = 16,
        MadvPopulateRead = 22,
        MadvDontNeedLocked = 24;
    internal const int Eagain = 11,
        Enoent = 2,
        Eexist = 17,
        Ebusy = 16,
        Enomem = 12,
        Eperm = 1,
        Efault = 14,
        Einval = 22,
        Eacces = 13,
        Esrch = 3,
        Estale = 116,
        Enosys = 38;
    internal const int OpenReadWrite = 2,
        OpenNonBlocking = 0x800,
        OpenCloseOnExec = 0x80000;
    internal const int SetFileFlags = 4;
    internal const short PollIn = 1;
    internal const int SyscallUserfaultfd = 323,
        SyscallMadvise = 28;
    internal const int RlimitNice = 13;
    internal const uint CapabilityVersion3 = 0x20080522;
    internal const int ReadNoWait = 8;

    [LibraryImport("libc", EntryPoint = "mmap", SetLastError = true)]
    internal static partial nint Mmap(nint address, nuint length, int protection, int flags, int fd, long offset);

    [LibraryImport("libc", EntryPoint = "munmap", SetLastError = true)]
    internal static partial int Munmap(nint address, nuint length);

    [LibraryImport("libc", EntryPoint = "mprotect", SetLastError = true)]
    internal static partial int Mprotect(nint address, nuint length, int protection);

    /// <summary>
    /// madvise(2). Not by that name: librum's own (Native/librum.c) is for the program, and asks the pager.
    /// </summary>
    internal static int Madvise(nint address, nuint length, int advice) =>
        (int)Syscall(SyscallMadvise, address, length, advice);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    private static partial long Syscall(long number, nint address, nuint length, long argument);

    [LibraryImport("libc", EntryPoint = "capget")]
    internal static partial int Capget(uint* header, uint* capabilities);

    [LibraryImport("libc", EntryPoint = "getrlimit")]
    internal static partial int Getrlimit(int resource, ulong* softAndHard);

    [LibraryImport("libc", EntryPoint = "process_vm_readv")]
    internal static partial nint ProcessVmReadv(
        int process,
        IoVector* to,
        ulong toCount,
        IoVector* from,
        ulong fromCount,
        ulong flags
    );

    [LibraryImport("libc", EntryPoint = "mincore")]
    internal static partial int Mincore(nint address, nuint length, byte* there);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    internal static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "close")]
    internal static partial int Close(int fd);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    internal static partial int Fcntl(int fd, int command, long argument);

    [LibraryImport("libc", EntryPoint = "syscall", SetLastError = true)]
    internal static partial long Syscall(long number, long argument);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    internal static partial int IoctlChecked(int fd, ulong request, void* argument);

    [LibraryImport("libc", EntryPoint = "ioctl")]
    internal static partial int Ioctl(int fd, ulong request, void* argument);

    [LibraryImport("libc", EntryPoint = "read")]
    internal static partial nint Read(int fd, void* buffer, nuint count);

    [LibraryImport("libc", EntryPoint = "preadv2")]
    internal static partial nint Preadv2(int fd, IoVector* vectors, int count, long offset, int flags);

    [LibraryImport("libc", EntryPoint = "ppoll")]
    internal static partial int Ppoll(PollDescriptor* descriptors, ulong count, TimeSpec* timeout, void* signals);

    [LibraryImport("libc", EntryPoint = "memcpy")]
    internal static partial void* Memcpy(void* to, void* from, nuint bytes);

    [LibraryImport("libc", EntryPoint = "kill")]
    internal static partial int Kill(int process, int signal);

    [LibraryImport("libc", EntryPoint = "gettid")]
    internal static partial int Gettid();

    [LibraryImport("libc", EntryPoint = "pread")]
    internal static partial nint Pread(int fd, void* buffer, nuint count, long offset);

    [LibraryImport("libc", EntryPoint = "pwrite")]
    internal static partial nint Pwrite(int fd, void* buffer, nuint count, long offset);

    [LibraryImport("libc", EntryPoint = "open")]
    internal static partial int OpenRaw(byte* path, int flags);

    [StructLayout(LayoutKind.Sequential)]
    internal struct IoVector
    {
        internal void* Base;
        internal nuint Length;
    }

    [StructLayout(LayoutKind.Sequential)]
    internal struct PollDescriptor
    {
        internal int Descriptor;
        internal short Events;
        internal short Returned;
    }

    [StructLayout(LayoutKind.Sequential)]
    internal struct TimeSpec
    {
        internal long Seconds;
        internal long Nanoseconds;
    }
}
