using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Syntax;

/// <summary>What is wrong with an unusual command, or how the engine takes it.</summary>
internal sealed class Review
{
    private readonly Func<byte[], string>? _typeOf;

    /// <summary>
    /// Reads a command. <paramref name="typeOf"/> answers as TYPE does; null: the keys are not known yet.
    /// </summary>
    public Review(Signature signature, CommandFrame command, Func<byte[], string>? typeOf)
    {
        (_typeOf, Words) = (typeOf, command.ToArrays());
        var arguments = new Arguments(command, signature.From, this);
        signature.Grammar(ref arguments);
    }

    /// <summary>The error as Redis words it, or null.</summary>
    public string? Error { get; set; }

    /// <summary>Whether the result depends on keys that were not known.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>The strings of the command; null for those that are dropped.</summary>
    public byte[]?[] Words { get; }

    /// <summary>The respelled command.</summary>
    public CommandFrame Command()
    {
        byte[][] words = [.. Words.OfType<byte[]>()];
        CommandWriter command = new CommandWriter().Begin(words.Length);
        foreach (byte[] word in words)
            command.Add(word);
        return new CommandFrame(command.Written, words.Length);
    }

    public string? TypeOf(ReadOnlySpan<byte> key)
    {
        IsOpen = _typeOf is null;
        return _typeOf?.Invoke(key.ToArray());
    }
}
