using System.Globalization;
using System.Text;
using Microsoft.Win32.SafeHandles;
using Rum.Core;
using Rum.FastPath.Linux;

namespace Rum.Mount;

/// <summary>The messages of a mount. Programs get only an errno, so the cause is here. Any thread.</summary>
internal static unsafe class MountLog
{
    // A failure is repeated for each page, with that page's number or the silos' newest figures.
    private const long QuietMs = 10_000;
    private const int KeyLength = 60,
        KeysMax = 8;

    private static readonly Dictionary<string, long> s_recent = [];

    public static void Warn(string message)
    {
        lock (s_recent)
        {
            foreach ((string key, long saidMs) in s_recent)
                if (Environment.TickCount64 - saidMs >= QuietMs)
                    s_recent.Remove(key);
            if (
                s_recent.Count == KeysMax
                || !s_recent.TryAdd(message[..Math.Min(message.Length, KeyLength)], Environment.TickCount64)
            )
                return;
        }
        StandardStreams.WriteError($"rum: {message}");
    }

    /// <summary>
    /// Lets go of a standard error that is a pipe or socket, whose reader would wait for the mount's end. Messages then
    /// go to the system's log, or to that pipe for as long as the process <paramref name="owner"/> has it.
    /// </summary>
    public static void Detach(int owner = 0)
    {
        stat_t error;
        int* pipe = stackalloc int[2];
        if (
            Files.fstat(StandardStreams.Error, &error) != 0
            || (error.st_mode & FileModes.KindMask) is not (FileModes.Fifo or FileModes.Socket)
            || LibC.pipe2(pipe, Descriptors.O_CLOEXEC) != 0
        )
            return;
        // The runtime has copies of it.
        foreach (int descriptor in Directory.GetFiles("/proc/self/fd").Select(NumberOf))
        {
            stat_t other;
            if (Files.fstat(descriptor, &other) == 0 && (other.st_dev, other.st_ino) == (error.st_dev, error.st_ino))
                Descriptors.dup3(pipe[1], descriptor, descriptor == StandardStreams.Error ? 0 : Descriptors.O_CLOEXEC);
        }
        Descriptors.close(pipe[1]);
        var lines = new StreamReader(new FileStream(new SafeFileHandle(pipe[0], ownsHandle: true), FileAccess.Read, 0));
        ulong inode = error.st_ino;
        new Thread(() =>
        {
            while (lines.ReadLine() is { } line)
                if (!TryWrite($"/proc/{owner}/fd/2", inode, line))
                    LibC.syslog(LibC.LOG_DAEMON_WARNING, "%s", line);
        })
        {
            IsBackground = true,
            Name = "rum-log",
        }.Start();
    }

    private static int NumberOf(string path) => int.Parse(Path.GetFileName(path), CultureInfo.InvariantCulture);

    private static bool TryWrite(string path, ulong inode, string line)
    {
        stat_t found;
        if (Files.stat(path, &found) != 0 || found.st_ino != inode)
            return false;
        int stream = Files.open(path, LibC.O_WRONLY | Descriptors.O_NONBLOCK | Descriptors.O_CLOEXEC);
        byte[] bytes = Encoding.UTF8.GetBytes(line + '\n');
        fixed (byte* from = bytes)
        {
            bool isWritten = Descriptors.write(stream, from, (nuint)bytes.Length) > 0;
            Descriptors.close(stream);
            return isWritten;
        }
    }
}
