using System.Security.Cryptography;
using System.Text;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Scripts;

/// <summary>A script's source, and what its shebang line declares.</summary>
internal sealed class Script
{
    /// <summary>Of a SHA-1 in hexadecimal.</summary>
    public const int ShaDigits = 2 * SHA1.HashSizeInBytes;

    private Script(ReadOnlySpan<byte> body, string sha)
    {
        Body = body.ToArray();
        Sha = sha;
        ShaBytes = Encoding.ASCII.GetBytes(sha);
    }

    /// <summary>The Lua code. A shebang line is left empty, so that line numbers stay.</summary>
    public byte[] Body { get; }

    public string Sha { get; }

    public byte[] ShaBytes { get; }

    /// <summary>Whether it has a shebang line. Then its flags are checked before it runs.</summary>
    public bool HasShebang { get; private set; }

    public bool NoWrites { get; private set; }

    public bool AllowsOom { get; private set; }

    public bool NoCluster { get; private set; }

    public bool AllowsCrossSlot { get; private set; }

    /// <summary>Writes the name of a source, in lower case.</summary>
    public static void HashOf(ReadOnlySpan<byte> source, Span<char> sha)
    {
        Span<byte> hash = stackalloc byte[SHA1.HashSizeInBytes];
#pragma warning disable CA5350 // Redis' protocol names scripts by SHA-1.
        SHA1.HashData(source, hash);
#pragma warning restore CA5350
        Convert.TryToHexStringLower(hash, sha, out _);
    }

    /// <summary>Null: the shebang line is malformed, and <paramref name="error"/> says how.</summary>
    public static Script? Parse(ReadOnlySpan<byte> source, string sha, out string? error)
    {
        error = null;
        if (!source.StartsWith("#!"u8))
            return new Script(source, sha) { AllowsCrossSlot = true };
        int end = source.IndexOf((byte)'\n');
        if (end < 0)
        {
            error = "ERR Invalid script shebang";
            return null;
        }
        var script = new Script(source[end..], sha) { HasShebang = true };
        error = script.ReadShebang(source[..end]);
        return error is null ? script : null;
    }

    private string? ReadShebang(ReadOnlySpan<byte> line)
    {
        const string flags = "flags=";
        if (!InlineText.TrySplit(line, out List<byte[]> split))
            return "ERR Invalid engine in script shebang";
        string[] words = [.. split.Select(Encoding.UTF8.GetString)];
        if (words[0] != "#!lua")
            return $"ERR Unexpected engine in script shebang: {words[0]}";
        foreach (string option in words.Skip(1))
        {
            if (!option.StartsWith(flags, StringComparison.Ordinal))
                return $"ERR Unknown lua shebang option: {option}";
            foreach (string flag in option == flags ? [] : option[flags.Length..].Split(','))
            {
                if (!TrySet(flag))
                    return $"ERR Unexpected flag in script shebang: {flag}";
            }
        }
        return null;
    }

    private bool TrySet(string flag) =>
        flag switch
        {
            "no-writes" => NoWrites = true,
            "allow-oom" => AllowsOom = true,
            "no-cluster" => NoCluster = true,
            "allow-cross-slot-keys" => AllowsCrossSlot = true,
            // It concerns replicas, and there are none.
            "allow-stale" => true,
            _ => false,
        };
}
