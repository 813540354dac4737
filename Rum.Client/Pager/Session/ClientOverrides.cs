using System.Collections.Concurrent;
using Rum.Core.Council;

namespace Rum.Pager.Session;

/// <summary>
/// Settings that a program made by a call, which stand above the environment. They count at the next start of a
/// runtime. Any thread.
/// </summary>
internal static class ClientOverrides
{
    private static readonly ConcurrentDictionary<string, string> Values = new();

    /// <summary>Whether the program uses the .NET API, to which the names of C functions mean nothing.</summary>
    public static bool IsDotNet { get; set; }

    /// <summary>The program's name: a .NET program's entry assembly, otherwise its executable.</summary>
    public static string Program =>
        ProgramIdentity.Fit(Values.GetValueOrDefault("program") ?? Path.GetFileName(Environment.ProcessPath) ?? "");

    /// <summary>Sets a setting under its environment's name; null: what the environment says.</summary>
    public static void Set(string name, string? value)
    {
        if (value is null)
            Values.TryRemove(name, out _);
        else
            Values[name] = value;
    }

    /// <summary>A setting as the next start sees it; null for unset.</summary>
    public static string? Read(string name) =>
        Values.TryGetValue(name, out string? value) ? value
        // A program that asks for inline faults, as rum-kvs and rum-s3 do, has chosen one pager.
        : name is "RUM_PAGERS" or "RUM_WORKERS" && Values.GetValueOrDefault("RUM_FAULT") == "inline" ? null
        : Environment.GetEnvironmentVariable(name);
}
