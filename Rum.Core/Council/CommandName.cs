using System.Text;

namespace Rum.Core.Council;

/// <summary>What traces call a command: OpenSession is rum.open.session.</summary>
internal static class CommandName
{
    /// <summary>Its name.</summary>
    public static string Of(Command command)
    {
        var name = new StringBuilder("rum");
        foreach (char letter in command.GetType().Name)
        {
            if (char.IsAsciiLetterUpper(letter))
                name.Append('.');
            name.Append(char.ToLowerInvariant(letter));
        }
        return name.ToString();
    }
}
