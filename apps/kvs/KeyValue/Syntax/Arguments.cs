using System.Globalization;
using System.Text;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Syntax;

/// <summary>Reads the arguments of a command in the order in which Redis checks them.</summary>
internal delegate void Grammar(ref Arguments arguments);

/// <summary>
/// A cursor over the strings of a command. The first error ends the reading: later reads return nothing. Forms that
/// Redis accepts and the engine does not are respelled. Without a <see cref="Review"/> the cursor only notes that
/// there is something to do, and allocates nothing.
/// </summary>
internal ref struct Arguments
{
    // The engine takes indexes and counts of 32 bits. No value is long enough to tell the difference.
    private const long IndexMax = 1 << 30;

    private readonly CommandFrame _command;
    private readonly Review? _review;
    private CommandFrame.Enumerator _words;
    private bool _ended;

    public Arguments(CommandFrame command, int from, Review? review)
    {
        (_review, At) = (review, from);
        _command = command;
        _words = command.GetEnumerator();
        for (int i = 0; i <= from; i++)
            _words.MoveNext();
    }

    /// <summary>Whether the engine can have the command as it is.</summary>
    public bool IsUsual { get; private set; } = true;

    /// <summary>The position of the next string; the name is 0.</summary>
    public int At { get; private set; }

    /// <summary>The strings that are still to be read.</summary>
    public readonly int Left => _ended ? 0 : _command.Count - At;

    /// <summary>Whether there has been no error.</summary>
    public readonly bool IsValid => !_ended;

    /// <summary>The next string, which stays unread.</summary>
    public readonly ReadOnlySpan<byte> Ahead => Left > 0 ? _words.Current : default;

    /// <summary>The name, as errors show it.</summary>
    public readonly string Name => Encoding.ASCII.GetString(_command[0]).ToLowerInvariant();

    public ReadOnlySpan<byte> Next()
    {
        ReadOnlySpan<byte> word = Ahead;
        Skip(1);
        return word;
    }

    public void Skip(int count)
    {
        for (; count > 0 && Left > 0; count--, At++)
            _words.MoveNext();
    }

    /// <summary>Goes back to where a copy of this cursor stands.</summary>
    public void Return(Arguments earlier)
    {
        _words = earlier._words;
        At = earlier.At;
    }

    public void Fail(string error)
    {
        if (!_ended)
            _review?.Error = error;
        (_ended, IsUsual) = (true, false);
    }

    public void Require(bool condition, string error = ErrorTexts.Syntax)
    {
        if (!condition)
            Fail(error);
    }

    public void RequireCount(bool isRight)
    {
        if (!isRight)
            Fail(ErrorTexts.WrongCount(Name));
    }

    /// <summary>Reads an option if it comes next and so many values follow it.</summary>
    public bool Take(string option, int values = 0)
    {
        if (Left <= values || !_words.Current.Is(option))
            return false;
        ReadOnlySpan<byte> word = Next();
        // The engine knows some options only in upper and in lower case.
        if (word.ContainsAnyInRange((byte)'a', (byte)'z') && word.ContainsAnyInRange((byte)'A', (byte)'Z'))
            Replace(At - 1, option);
        return true;
    }

    /// <summary>The same for an option whose last use counts. <paramref name="at"/> is its position, or 0.</summary>
    public bool Take(string option, ref int at, int values = 0)
    {
        if (!Take(option, values))
            return false;
        if (at != 0)
            Drop(at, 1 + values);
        at = At - 1;
        return true;
    }

    public void Either(string one, string other) => Require(Take(one) || Take(other));

    public long Integer(string error = ErrorTexts.NoInteger, long min = long.MinValue)
    {
        Require(Numbers.TryRead(Next(), out long number) && number >= min, error);
        return number;
    }

    /// <summary>A position in a value, or a number of its elements.</summary>
    public long Index(string error = ErrorTexts.NoInteger, long min = long.MinValue)
    {
        long number = Integer(error, min);
        if (number is < -IndexMax or > IndexMax)
            Replace(At - 1, Math.Clamp(number, -IndexMax, IndexMax).ToString(CultureInfo.InvariantCulture));
        return number;
    }

    /// <summary>A score. Redis stores no negative zero.</summary>
    public double Float()
    {
        ReadOnlySpan<byte> word = Next();
        if (Floats.TryReadPlain(word, out double number) && !(number == 0 && double.IsNegative(number)))
            return number;
        Require(Floats.TryRead(word, out number), ErrorTexts.NoFloat);
        Replace(At - 1, Floats.Text(number == 0 ? 0 : number));
        return number;
    }

    public void Replace(int at, string word)
    {
        IsUsual = false;
        _review?.Words[at] = Encoding.Latin1.GetBytes(word);
    }

    public void Drop(int at, int count)
    {
        IsUsual = false;
        _review?.Words.AsSpan(at, count).Clear();
    }

    /// <summary>
    /// For a command that Redis checks only after it has looked at its key: fails for a key of another type. False: the
    /// key is missing. Call it only for arguments that are wrong, since it makes the command unusual.
    /// </summary>
    public bool HasKey(string type, int at = 1, string error = ErrorTexts.WrongType)
    {
        IsUsual = false;
        if (_ended || _review?.TypeOf(_command[at]) is not { } found)
            return true;
        Require(found == type || found == "none", error);
        return found != "none";
    }
}
