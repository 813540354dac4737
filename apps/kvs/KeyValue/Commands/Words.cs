using System.Text;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Commands;

/// <summary>Names and options as Redis takes them: in whatever case.</summary>
internal static class Words
{
    public static bool Is(this ReadOnlySpan<byte> word, string name) => Ascii.EqualsIgnoreCase(word, name);

    public static bool IsAny(this ReadOnlySpan<byte> word, params ReadOnlySpan<string> names)
    {
        foreach (string name in names)
            if (word.Is(name))
                return true;
        return false;
    }

    /// <summary>Whether a command has an option at a position or after it.</summary>
    public static bool Has(this CommandFrame command, string option, int from)
    {
        foreach (ReadOnlySpan<byte> word in command)
            if (from-- <= 0 && word.Is(option))
                return true;
        return false;
    }

    /// <summary>A string as an error of Redis shows it: up to its first zero byte.</summary>
    public static string Shown(this ReadOnlySpan<byte> word, int bytesMax = 1024)
    {
        word = word[..Math.Min(word.Length, bytesMax)];
        return Encoding.UTF8.GetString(word.IndexOf((byte)0) is >= 0 and int end ? word[..end] : word);
    }
}
