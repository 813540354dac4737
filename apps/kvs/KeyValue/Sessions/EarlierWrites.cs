using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>
/// The strings that the writes of a transaction have named so far, by command. It tells whether a later command may
/// depend on them, and errs towards yes.
/// </summary>
internal sealed class EarlierWrites
{
    private const string LaterExpiry = "(expiry)";

    private readonly Dictionary<string, HashSet<int>> _words = [];

    public void Add(CommandEntry entry, CommandFrame command)
    {
        if (!entry.Writes)
            return;
        bool keepsValue = entry.Name is "expire" or "pexpire" && command[2] is [>= (byte)'1', ..];
        string name = keepsValue ? LaterExpiry : entry.Name;
        if (!_words.TryGetValue(name, out HashSet<int>? words))
            _words[name] = words = [];
        foreach (ReadOnlySpan<byte> word in command)
            words.Add(HashOf(word));
    }

    /// <summary>Whether a write, other than the harmless ones, may change what a planner reads.</summary>
    public bool Affect(Planner planner, CommandFrame command, ReadOnlySpan<string> harmless)
    {
        int[] keys = [.. planner.Keys(command.ToArrays()).Select(static key => HashOf(key))];
        foreach ((string name, HashSet<int> words) in _words)
        {
            bool sparesField =
                planner.ReadsField && (name == LaterExpiry || (name[0] == 'h' && !words.Contains(HashOf(command[2]))));
            if (!sparesField && !harmless.Contains(name) && words.Overlaps(keys))
                return true;
        }
        return false;
    }

    private static int HashOf(ReadOnlySpan<byte> word)
    {
        const int BytesMax = 256;
        var hash = new HashCode();
        hash.AddBytes(word[..Math.Min(word.Length, BytesMax)]);
        return hash.ToHashCode();
    }
}
