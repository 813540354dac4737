using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Scripts;

/// <summary>The keys and arguments that an EVAL command gives its script.</summary>
/// <param name="command">The command.</param>
/// <param name="keys">Its number of keys, which has been checked.</param>
internal readonly ref struct ScriptInput(CommandFrame command, int keys)
{
    /// <summary>The command's name, the script and the number of keys.</summary>
    public const int WordsBefore = 3;

    private readonly CommandFrame _command = command;

    public int Keys => keys;

    public int Arguments => _command.Count - WordsBefore - keys;

    /// <summary>The keys, then the arguments, as bulk strings.</summary>
    public ReadOnlySpan<byte> Words
    {
        get
        {
            ReadOnlySpan<byte> last = _command[WordsBefore - 1];
            _command.Bytes.Overlaps(last, out int offset);
            return _command.Bytes[(offset + last.Length + "\r\n".Length)..];
        }
    }
}
