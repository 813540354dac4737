using System.Text;
using Rum.Core.Council;

namespace Rum.Cli.Output;

/// <summary>
/// Facts, a label before each: one line a fact without a limit of width, else folded at blanks and indented below the
/// text. A command stays on one line, so that it can be copied.
/// </summary>
internal static class Facts
{
    private const int Indent = 9;
    private const char Glue = '\0';

    /// <param name="facts">Labels and texts.</param>
    /// <param name="width">The most characters in a line.</param>
    /// <param name="options">What each command needs to reach the same cluster.</param>
    public static IEnumerable<string> Lines(
        IEnumerable<(string Label, string Text)> facts,
        int width,
        string options = ""
    ) => facts.SelectMany(fact => Fold(fact.Label, Words(fact.Text, options), width));

    private static IEnumerable<string> Words(string text, string options) =>
        string.Concat(
                Advice
                    .Split(text)
                    .Select((part, i) => i % 2 == 0 ? part : Advice.WithOptions(part, options).Replace(' ', Glue))
            )
            .Split(' ')
            .Select(static word => word.Replace(Glue, ' '));

    private static IEnumerable<string> Fold(string label, IEnumerable<string> words, int width)
    {
        var line = new StringBuilder(label.PadRight(Indent));
        bool empty = true;
        foreach (string word in words)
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
