using System.Runtime.InteropServices;

namespace Rum.KeyValue.Scripts;

/// <summary>librum_script.so under its C names. Native/script.h documents them.</summary>
internal static unsafe partial class LuaLibrary
{
    private const string Name = "librum_script";

    [LibraryImport(Name)]
    public static partial nint rum_script_new();

    [LibraryImport(Name)]
    public static partial void rum_script_free(nint vm);

    [LibraryImport(Name)]
    public static partial void rum_script_reset(nint vm);

    [LibraryImport(Name)]
    public static partial void rum_script_begin(nint vm);

    [LibraryImport(Name)]
    public static partial ScriptEvent rum_script_start(nint vm, Job* job, Message* message);

    [LibraryImport(Name)]
    public static partial ScriptEvent rum_script_resume(nint vm, byte* reply, int size, Message* message);

    [LibraryImport(Name)]
    public static partial void rum_script_end(nint vm);

    [LibraryImport(Name)]
    public static partial void rum_script_stop(nint vm);

    /// <summary>struct script_job.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct Job
    {
        public byte* Sha,
            Source,
            Words;
        public int SourceLength,
            WordsLength,
            Keys,
            Arguments,
            Resp3;
    }

    /// <summary>struct script_message.</summary>
    [StructLayout(LayoutKind.Sequential)]
    public struct Message
    {
        public byte* Start;
        public int Length,
            Count,
            Resp3;

        public readonly ReadOnlySpan<byte> Bytes => new(Start, Length);
    }
}
