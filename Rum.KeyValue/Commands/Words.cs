using System.Text;

namespace Rum.KeyValue.Commands;

/// <summary>Names and options as Redis takes them: in whatever case.</summary>
internal static class Words
{
    public static bool Is(this ReadOnlySpan<byte> word, string name) => Ascii.EqualsIgnoreCase(word, name);
}
