using System.Net;
using System.Net.Sockets;

namespace Rum.Tests;

/// <summary>TCP connections to a port of this machine that send nothing, as a leaking client leaves them.</summary>
internal sealed class IdleConnections : IDisposable
{
    private readonly List<Socket> _all = [];

    public IdleConnections(int port, int count)
    {
        for (int i = 0; i < count; i++)
        {
            _all.Add(new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp));
            _all[i].Connect(IPAddress.Loopback, port);
        }
    }

    /// <summary>How many the server has neither closed nor answered.</summary>
    public int Open => _all.Count(static socket => !socket.Poll(0, SelectMode.SelectRead));

    /// <summary>Lowers the limit of open files of a running process to so many above those that it has.</summary>
    public static void LimitFiles(int process, int more)
    {
        int limit = Directory.GetFileSystemEntries($"/proc/{process}/fd").Length + more;
        using var prlimit = System.Diagnostics.Process.Start(
            "prlimit",
            ["--pid", $"{process}", $"--nofile={limit}:{limit}"]
        );
        prlimit.WaitForExit();
        Assert.Equal(0, prlimit.ExitCode);
    }

    public void Dispose() => _all.ForEach(static socket => socket.Dispose());
}
