using System.Buffers;
using System.Buffers.Text;

namespace Rum.KeyValue.Protocol;

/// <summary>Writes commands in RESP's form, one after the other.</summary>
internal sealed class CommandWriter
{
    private readonly ArrayBufferWriter<byte> _bytes = new(256);

    /// <summary>What was written since the last <see cref="Clear"/>.</summary>
    public ReadOnlySpan<byte> Written => _bytes.WrittenSpan;

    public void Clear() => _bytes.ResetWrittenCount();

    /// <summary>Takes a command as it came.</summary>
    public void Append(ReadOnlySpan<byte> command) => _bytes.Write(command);

    /// <summary>Begins a command of so many strings, which must follow.</summary>
    public CommandWriter Begin(int count) => Header((byte)'*', count);

    /// <summary>Adds a string.</summary>
    public CommandWriter Add(ReadOnlySpan<byte> text)
    {
        Header((byte)'$', text.Length);
        _bytes.Write(text);
        _bytes.Write("\r\n"u8);
        return this;
    }

    /// <summary>Adds a number as a string.</summary>
    public CommandWriter Add(long number)
    {
        Span<byte> digits = stackalloc byte[20];
        Utf8Formatter.TryFormat(number, digits, out int length);
        return Add(digits[..length]);
    }

    private CommandWriter Header(byte kind, int number)
    {
        Span<byte> to = _bytes.GetSpan(16);
        to[0] = kind;
        Utf8Formatter.TryFormat(number, to[1..], out int length);
        to[length + 1] = (byte)'\r';
        to[length + 2] = (byte)'\n';
        _bytes.Advance(length + 3);
        return this;
    }
}
