using Garnet.server;
using Rum.KeyValue.Streams;

namespace Rum.KeyValue.Engine;

/// <summary>A stream as a value of the engine, which has no such type.</summary>
internal sealed class StreamObject : CustomObjectBase
{
    private const int Overhead = 128;

    private StreamObject(byte type, StreamValue value)
        : base(type) => Value = value;

    public StreamValue Value
    {
        get;
        set => (field, HeapMemorySize) = (value, Overhead + value.HeapBytes);
    }

    public override void SerializeObject(BinaryWriter writer) => Value.Write(writer);

    public override CustomObjectBase CloneObject() => new StreamObject(Type, Value);

    public override void Dispose() { }

    public override unsafe void Scan(
        long start,
        out List<byte[]> items,
        out long cursor,
        int count = 10,
        byte* pattern = null,
        int patternLength = 0,
        bool isNoValue = false
    ) => (items, cursor) = ([], 0);

    public sealed class Factory : CustomObjectFactory
    {
        public override CustomObjectBase Create(byte type) => new StreamObject(type, StreamValue.Empty);

        public override CustomObjectBase Deserialize(byte type, BinaryReader reader) =>
            new StreamObject(type, StreamValue.Read(reader));
    }
}
