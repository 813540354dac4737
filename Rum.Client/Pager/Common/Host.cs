using System.Runtime.InteropServices;
using System.Text;

namespace Rum.Pager.Common;

/// <summary>struct rum_host of Native/host.h.</summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct HostFunctions
{
    internal delegate* unmanaged<int, int> Start;
    internal delegate* unmanaged<byte*, ulong, void> Say;
    internal delegate* unmanaged<nint, ulong, void> Region;
    internal delegate* unmanaged<byte*, ulong, byte*, ulong, void> Farewell;
    internal byte*** Environment;
    internal delegate* unmanaged<nint, nint, long, int, void> InvokeCallback;
    internal delegate* unmanaged<IdleWatch*, int> WatchIdle;
}

/// <summary>The program that librum.so lives in. Where this code runs by itself, in tests, it is the process.</summary>
internal static unsafe class Host
{
    private static HostFunctions* s_functions;

    /// <summary>Whether librum.so is there.</summary>
    public static bool IsThere => s_functions != null;

    /// <summary>Before anything else.</summary>
    public static void Use(HostFunctions* functions) => s_functions = functions;

    /// <summary>Starts a thread that serves workers; returns 0, or an error number.</summary>
    public static int Start(bool apart) => s_functions->Start(apart ? 1 : 0);

    /// <summary>Where the library's messages go, for a program that has a log; null: as they are to stderr.</summary>
    public static Action<string>? Log { get; set; }

    /// <summary>A message of the library.</summary>
    public static void Say(string line) => (Log ?? WriteLine)(line);

    /// <summary>
    /// A line on the program's stderr. Not by the console: that would take signals and the terminal for itself.
    /// </summary>
    public static void WriteLine(string line)
    {
        if (!IsThere)
        {
            Console.Error.WriteLine(line);
            return;
        }
        byte[] text = Encoding.UTF8.GetBytes(line + "\n");
        fixed (byte* at = text)
            s_functions->Say(at, (ulong)text.Length);
    }

    /// <summary>Keeps the pager in the idle class while it makes progress; returns how that ended.</summary>
    public static int WatchIdle(IdleWatch* watch) => s_functions->WatchIdle(watch);

    /// <summary>Remote memory is here, as long as the process lives.</summary>
    public static void Remember(nint address, long bytes)
    {
        if (IsThere)
            s_functions->Region(address, (ulong)bytes);
    }

    /// <summary>Has a datagram sent when this process is gone.</summary>
    public static void SendAtEnd(ReadOnlySpan<byte> frame, ReadOnlySpan<byte> socketAddress)
    {
        fixed (
            byte* from = frame,
                to = socketAddress
        )
            s_functions->Farewell(from, (ulong)frame.Length, to, (ulong)socketAddress.Length);
    }

    /// <summary>Calls a function of the program: what it was given, bytes, and an error code.</summary>
    public static void InvokeCallback(nint function, nint state, long bytes, int error)
    {
        if (IsThere)
            s_functions->InvokeCallback(function, state, bytes, error);
        else
            ((delegate* unmanaged<nint, long, int, void>)function)(state, bytes, error);
    }

    /// <summary>
    /// The names of all environment variables as they are now. That of .NET keeps them from its first call on.
    /// </summary>
    public static IEnumerable<string> Variables()
    {
        var names = new List<string>();
        for (
            byte** variable = IsThere ? *s_functions->Environment : null;
            variable != null && *variable != null;
            variable++
        )
        {
            string text = Marshal.PtrToStringUTF8((nint)(*variable))!;
            names.Add(text.Split('=', 2)[0]);
        }
        return names;
    }
}
