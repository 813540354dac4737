using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Pager.Programs;

namespace Rum.Pager.Abi;

/// <summary>
/// What a program in C needs to be run as the servers are. Not part of the C ABI: its other end is apps/lua/program.c,
/// built with it. Each returns 0 or an error code.
/// </summary>
internal static unsafe class ProgramExports
{
    private static HostedProgram? s_program;

    /// <summary>Reads the settings, before the session begins. The words are those behind its own name.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_client_program_read")]
    private static int Read(byte* name, int count, byte** words, ProgramStart* start)
    {
        return LastError.Try(() =>
        {
            string[] texts = new string[count];
            for (int i = 0; i < count; i++)
                texts[i] = Marshal.PtrToStringUTF8((nint)words[i])!;
            var settings = new ProgramSettings(Marshal.PtrToStringUTF8((nint)name)!, texts);
            *start = new ProgramStart { Words = settings.Words, Stats = settings.Stats ? 1 : 0 };
            if (settings.AsksForHelp)
            {
                start->Help = Marshal.StringToCoTaskMemUTF8(settings.Describe());
                return;
            }
            // One by one: a thread's last error has no room for all.
            foreach (string error in settings.Errors.SkipLast(1))
                Host.WriteLine($"{settings.Program}: {error}");
            if (settings.Errors is [.., var last])
                throw new CallException(RumError.BadConfiguration, last);
            s_program = new HostedProgram(settings);
            start->IsServer = s_program.IsServer ? 1 : 0;
        });
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_client_program_serve")]
    private static int Serve() => LastError.Try(static () => s_program!.Serve(ProcessRuntime.Current));

    [UnmanagedCallersOnly(EntryPoint = "rum_client_program_stop")]
    private static int Stop() => LastError.Try(static () => s_program!.Stop(ProcessRuntime.IfStarted));

    /// <summary>struct program of apps/lua/program.h.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct ProgramStart
    {
        internal nint Help;
        internal int Words,
            Stats,
            IsServer;
    }
}
