namespace Rum.Core.Configuration;

/// <summary>Finds what a name that nobody knows was most likely meant to be.</summary>
internal static class ClosestName
{
    /// <summary>
    /// The known name with the fewest typing errors to <paramref name="name"/> (a letter too many, too few, another, or
    /// two in the wrong order), or null where none is close: more than one error in four letters is another word. Case
    /// counts for nothing.
    /// </summary>
    public static string? Of(string name, IEnumerable<string> known)
    {
        string? closest = null;
        int fewest = Math.Max(1, name.Length / 4) + 1;
        foreach (string candidate in known)
        {
            if (Math.Abs(candidate.Length - name.Length) >= fewest)
                continue;
            int errors = Errors(name, candidate);
            if (errors < fewest)
                (closest, fewest) = (candidate, errors);
        }
        return closest;
    }

    // The optimal string alignment distance, row by row; three rows are all that a swap of two letters looks back on.
    private static int Errors(string a, string b)
    {
        int[] beforeLast = new int[b.Length + 1],
            last = new int[b.Length + 1],
            row = new int[b.Length + 1];
        for (int j = 0; j <= b.Length; j++)
            last[j] = j;
        for (int i = 1; i <= a.Length; i++)
        {
            row[0] = i;
            for (int j = 1; j <= b.Length; j++)
            {
                int other = Same(a[i - 1], b[j - 1]) ? 0 : 1;
                row[j] = Math.Min(Math.Min(last[j], row[j - 1]) + 1, last[j - 1] + other);
                if (i > 1 && j > 1 && Same(a[i - 1], b[j - 2]) && Same(a[i - 2], b[j - 1]))
                    row[j] = Math.Min(row[j], beforeLast[j - 2] + 1);
            }
            (beforeLast, last, row) = (last, row, beforeLast);
        }
        return last[b.Length];
    }

    private static bool Same(char a, char b) => char.ToUpperInvariant(a) == char.ToUpperInvariant(b);
}
