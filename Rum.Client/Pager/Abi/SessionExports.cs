using System.Runtime.InteropServices;
using Rum.Core;
using Rum.Pager.Heap;

namespace Rum.Pager.Abi;

/// <summary>
/// Entry points for the start and the end of a session. The exported C functions are in Native/librum.c.
/// </summary>
internal static unsafe class SessionExports
{
    /// <summary>The thread's cache and error block.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_thread")]
    private static nint Thread() => RemoteHeap.ThreadBlock();

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_init")]
    private static int Init(byte* machines, long* layout)
    {
        try
        {
            CheckLayout(layout);
            ProcessRuntime.Start(machines == null ? null : Marshal.PtrToStringUTF8((nint)machines));
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_end")]
    private static int End()
    {
        try
        {
            ProcessRuntime.End(FileExports.CloseHandles);
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_exit")]
    private static int Exit()
    {
        try
        {
            return ProcessRuntime.EndAtExit() ? 0 : 1;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    /// <summary>Where anonymous memory lies.</summary>
    [UnmanagedCallersOnly(EntryPoint = "rum_managed_space")]
    private static int Space(nint* start, long* bytes)
    {
        try
        {
            (*start, *bytes) = ProcessRuntime.Current.AnonymousRange;
            return 0;
        }
        catch (Exception failure)
        {
            return LastError.Set(failure);
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_stats")]
    private static nuint Statistics(byte* buffer, nuint length, int json)
    {
        try
        {
            return CopyText(ProcessRuntime.Current.Statistics.Describe(json != 0), buffer, length);
        }
        catch (Exception failure)
        {
            LastError.Set(failure);
            if (length > 0)
                *buffer = 0;
            return 0;
        }
    }

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_error_name")]
    private static nint ErrorName(int code) => ErrorNames.Of(code);

    [UnmanagedCallersOnly(EntryPoint = "rum_managed_key")]
    private static void Key(byte* name, byte* key)
    {
        try
        {
            ReadOnlySpan<byte> given = Arguments.ReadName(name);
            var derived = SegmentKey.FromName(given);
            RecentNames.Add(derived.Value, given);
            Arguments.WriteKey(derived, key);
        }
        catch (Exception failure)
        {
            LastError.Set(failure);
        }
    }

    private static nuint CopyText(string text, byte* buffer, nuint length)
    {
        byte[] bytes = System.Text.Encoding.UTF8.GetBytes(text);
        if (length > 0)
        {
            int copied = (int)nuint.Min((nuint)bytes.Length, length - 1);
            bytes.AsSpan(0, copied).CopyTo(new Span<byte>(buffer, copied));
            buffer[copied] = 0;
        }
        return (nuint)bytes.Length;
    }

    private static void CheckLayout(long* layout)
    {
        ReadOnlySpan<long> own = RemoteHeap.SharedLayout;
        for (int i = 0; i < own.Length; i++)
            Invariant.Check(
                layout[i] == own[i],
                $"entry {i} of the shared layout is {own[i]} here and {layout[i]} in Native/shared.h"
            );
    }
}
