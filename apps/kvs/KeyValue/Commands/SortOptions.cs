using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Commands;

/// <summary>What SORT was asked for.</summary>
internal sealed class SortOptions
{
    public required byte[] Key { get; init; }

    public bool Alpha { get; private set; }

    public bool Descending { get; private set; }

    public long Offset { get; private set; }

    /// <summary>Negative: all.</summary>
    public long Count { get; private set; } = -1;

    /// <summary>The pattern of the keys whose values decide; null: the elements themselves do.</summary>
    public byte[]? By { get; private set; }

    public List<byte[]> Get { get; } = [];

    public byte[]? Store { get; private set; }

    /// <summary>Whether the order is to change: a pattern without '*' leaves it.</summary>
    public bool Sorts { get; private set; } = true;

    /// <summary>Sorts by the elements themselves, as with ALPHA.</summary>
    public void SortAsText() => (Sorts, Alpha, By) = (true, true, null);

    /// <summary>Reads them.</summary>
    public static bool TryRead(CommandFrame command, out SortOptions options, out string error)
    {
        byte[][] words = command.ToArrays();
        options = new SortOptions { Key = words[1] };
        error = ErrorTexts.Syntax;
        bool mayStore = words[0].Length == "sort".Length;
        for (int i = 2; i < words.Length; i++)
        {
            int left = words.Length - i - 1;
            if (Is("ASC"))
                options.Descending = false;
            else if (Is("DESC"))
                options.Descending = true;
            else if (Is("ALPHA"))
                options.Alpha = true;
            else if (Is("BY") && left >= 1)
            {
                options.By = words[++i];
                options.Sorts &= options.By.TakeWhile(static one => one != 0).Contains((byte)'*');
            }
            else if (Is("GET") && left >= 1)
                options.Get.Add(words[++i]);
            else if (Is("STORE") && left >= 1 && mayStore)
                options.Store = words[++i];
            else if (Is("LIMIT") && left >= 2)
            {
                if (!Numbers.TryRead(words[++i], out long offset) || !Numbers.TryRead(words[++i], out long count))
                {
                    error = ErrorTexts.NoInteger;
                    return false;
                }
                (options.Offset, options.Count) = (offset, count);
            }
            else
            {
                return false;
            }

            bool Is(string name) => words[i].Is(name);
        }
        return true;
    }
}
