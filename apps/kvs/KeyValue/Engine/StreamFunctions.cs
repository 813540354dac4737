using System.Globalization;
using Garnet.common;
using Garnet.server;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Protocol;
using Rum.KeyValue.Streams;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// The engine's two commands for a <see cref="StreamObject"/>, which run under the lock of its key. Only this server
/// sends them, with valid arguments and outside of the engine's transactions, which do not take them:
/// <code>
/// RUM.XWRITE key XADD arguments... nowMs   the new ID and how many entries were trimmed, or null
/// RUM.XWRITE key RESTORE stored            OK
/// RUM.XREAD key XLEN|XRANGE|XREVRANGE arguments...
/// RUM.XREAD key DUMP                       the stored form, or null
/// </code>
/// </summary>
internal sealed class StreamFunctions : CustomObjectFunctions
{
    // The bit of RMWInfo.UserData that has the command appended to the log.
    private const byte MustBeLogged = 1;

    public static ReadOnlySpan<byte> Write => "RUM.XWRITE"u8;

    public static ReadOnlySpan<byte> Read => "RUM.XREAD"u8;

    /// <summary>The numbers of the type and the commands follow from this order, and are in stored logs.</summary>
    public static void Register(RegisterApi engine)
    {
        var streams = new StreamObject.Factory();
        engine.NewType(streams);
        engine.NewCommand("RUM.XWRITE", CommandType.ReadModifyWrite, streams, new StreamFunctions());
        engine.NewCommand("RUM.XREAD", CommandType.Read, streams, new StreamFunctions());
    }

    public override bool NeedInitialUpdate(
        scoped ReadOnlySpan<byte> key,
        ref ObjectInput input,
        ref RespMemoryWriter writer
    )
    {
        bool creates = GetFirstArg(ref input).Is("RESTORE") || AppendOf(WordsOf(ref input)).Creates;
        if (!creates)
            writer.WriteNull();
        return creates;
    }

    public override bool Updater(
        ReadOnlySpan<byte> key,
        ref ObjectInput input,
        IGarnetObject value,
        ref RespMemoryWriter writer,
        ref RMWInfo rmwInfo
    )
    {
        // Garnet 2.2.13 forgets this for a value that it had to copy first, such as one of the last checkpoint.
        if (!IsReplayed(ref input))
            rmwInfo.UserData |= MustBeLogged;
        var reply = new ReplyWriter();
        try
        {
            Change((StreamObject)value, WordsOf(ref input), reply);
        }
        catch (CommandException e)
        {
            reply.Error(e.Message);
        }
        writer.WriteDirect(reply.Written);
        return true;
    }

    public override bool Reader(
        ReadOnlySpan<byte> key,
        ref ObjectInput input,
        IGarnetObject value,
        ref RespMemoryWriter writer,
        ref ReadInfo readInfo
    )
    {
        StreamValue stream = ((StreamObject)value).Value;
        byte[][] words = WordsOf(ref input);
        var reply = new ReplyWriter();
        if (words[0].Is("XLEN"))
            reply.Integer(stream.Entries.Count);
        else if (words[0].Is("DUMP"))
            reply.Bulk(stream.ToBytes());
        else
            new StreamRange(words.AsSpan(1), words[0].Is("XREVRANGE")).Write(stream, reply);
        writer.WriteDirect(reply.Written);
        return true;
    }

    public override void NotFound(ReadOnlySpan<byte> key, ref ObjectInput input, ref RespMemoryWriter writer)
    {
        ReadOnlySpan<byte> name = GetFirstArg(ref input);
        writer.WriteDirect(
            name.Is("XLEN") ? ":0\r\n"u8
            : name.Is("DUMP") ? "$-1\r\n"u8
            : "*0\r\n"u8
        );
    }

    private static bool IsReplayed(ref ObjectInput input) =>
        (Internals.FlagsOf(ref input.header) & RespInputFlags.Deterministic) != 0;

    private static void Change(StreamObject stream, byte[][] words, ReplyWriter reply)
    {
        if (words[0].Is("RESTORE"))
        {
            stream.Value = StreamValue.Read(words[1]);
            reply.Ok();
            return;
        }
        int before = stream.Value.Entries.Count;
        ulong nowMs = ulong.Parse(words[^1], CultureInfo.InvariantCulture);
        stream.Value = AppendOf(words).ApplyTo(stream.Value, nowMs);
        reply.Array(2);
        reply.Bulk(StreamId.Text(stream.Value.Last));
        reply.Integer(before + 1 - stream.Value.Entries.Count);
    }

    // Between the name and the time.
    private static StreamAppend AppendOf(byte[][] words) => new(words.AsSpan(1..^1));

    private static byte[][] WordsOf(ref ObjectInput input)
    {
        byte[][] words = new byte[input.parseState.Count][];
        for (int i = 0; i < words.Length; i++)
            words[i] = input.parseState.GetArgSliceByRef(i).ToArray();
        return words;
    }
}
