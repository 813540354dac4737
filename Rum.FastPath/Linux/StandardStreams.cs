using System.Runtime.InteropServices;
using System.Text;

namespace Rum.FastPath.Linux;

/// <summary>Standard output and error without <see cref="Console"/>, whose streams share a lock and throw.</summary>
internal static unsafe class StandardStreams
{
    public const int Output = 1,
        Error = 2;

    private const int F_GETFD = 1,
        LastWordsMs = 1000;

    // Read before the program opens files. Without an inherited descriptor the number belongs to the next file that is
    // opened, and the runtime marks all of those close-on-exec.
    private static readonly bool[] s_isOpen = [false, IsInherited(Output), IsInherited(Error)];

    /// <summary>Makes the console discard what goes to a stream that was closed when the process started.</summary>
    public static void DiscardClosed()
    {
        if (!s_isOpen[Output])
            Console.SetOut(TextWriter.Null);
        if (!s_isOpen[Error])
            Console.SetError(TextWriter.Null);
    }

    /// <summary>Writes a line to standard error, unless that takes more than a second.</summary>
    public static void WriteError(string line) => _ = TryWrite(Error, line + "\n", LastWordsMs);

    /// <summary>False: the stream is closed or full, or was blocked for the timeout (-1: none).</summary>
    public static bool TryWrite(int stream, string text, int timeoutMs)
    {
        byte[] bytes = Encoding.UTF8.GetBytes(text);
        fixed (byte* start = bytes)
        {
            for (int done = 0; done < bytes.Length; )
            {
                var wanted = new pollfd { fd = stream, events = Polling.POLLOUT };
                if (!s_isOpen[stream] || Polling.poll(&wanted, 1, timeoutMs) == 0)
                    return false;
                nint written = Descriptors.write(stream, start + done, (nuint)(bytes.Length - done));
                if (written < 0 && Marshal.GetLastPInvokeError() is not (Errno.EINTR or Errno.EAGAIN))
                    return false;
                done += (int)Math.Max(0, written);
            }
        }
        return true;
    }

    private static bool IsInherited(int stream) => Descriptors.fcntl(stream, F_GETFD, 0) == 0;
}
