using System.Text;

namespace Rum.Cli.Output;

/// <summary>
/// Facts, a label before each: one line a fact without a limit of width, else folded at blanks and indented below the
/// text.
/// </summary>
internal static class Facts
{
    private const int Indent = 9;

    public static IEnumerable<string> Lines(IEnumerable<(string Label, string Text)> facts, int width) =>
        facts.SelectMany(fact => Fold(fact.Label, fact.Text, width));

    private static IEnumerable<string> Fold(string label, string text, int width)
    {
        var line = new StringBuilder(label.PadRight(Indent));
        bool empty = true;
        foreach (string word in text.Split(' '))
        {
            if (!empty && line.Length + 1 + word.Length > width)
            {
                yield return line.ToString();
                line.Clear().Append(' ', Indent);
                empty = true;
            }
            if (!empty)
                line.Append(' ');
            line.Append(word);
            empty = false;
        }
        yield return line.ToString();
    }
}
