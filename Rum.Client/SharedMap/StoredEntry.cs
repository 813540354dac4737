using Rum.SharedMap.Wire;

namespace Rum;

/// <summary>An entry with all that an export needs.</summary>
internal sealed record StoredEntry(string Key, RumMapEntry Entry, EntryTerms Terms);
