using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Usage;

/// <summary>Matches a number, the start of a key, or a part of any text that the asker may see.</summary>
internal sealed class UsageSearch(string text, bool withNames)
{
    // Shorter ones would match keys by chance.
    private const int KeyDigitsMin = 6;

    // This finds a segment of an earlier release, whose name is not stored yet. A match confirms the name.
    private readonly UInt128 _key = text.Length == 0 || !withNames ? 0 : SegmentKey.FromName(text).Value;

    public bool Matches(ProgramUsage it) =>
        IsIn(it.Name) || IsIn(it.Label) || IsIn(it.Host) || IsIn(it.User) || IsIn(it.Tenant) || text == $"{it.Session}";

    public bool Matches(HeldSegment it) =>
        IsIn(it.Tenant)
        || (it.Tag is { } tag && (tag.KindText == text || (withNames && IsIn(tag.DataName))))
        || it.Key == _key
        || text == $"{it.Id.Value}"
        || (
            text.Length >= KeyDigitsMin
            && new SegmentKey(it.Key).ToString().StartsWith(text, StringComparison.OrdinalIgnoreCase)
        );

    private bool IsIn(string field) => field.Contains(text, StringComparison.OrdinalIgnoreCase);
}
