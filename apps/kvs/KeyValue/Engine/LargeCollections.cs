using System.Text;
using System.Text.Encodings.Web;
using Microsoft.Extensions.Logging;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>Warns of collections that are slow once evicted: the engine reads and writes each one whole.</summary>
internal sealed class LargeCollections(int database, ILogger logger)
{
    /// <summary>The memory of a hash of about 5,000 short fields, and five times the cost of one of 1,000.</summary>
    public const long BytesMax = 1 << 20;

    private const int RestMs = 600_000,
        ShownMax = 100;

    private long _nextMs;

    /// <summary>Looks at a record that is being saved and that no writer frees meanwhile.</summary>
    public void Look(LogRecord record)
    {
        if (!record.DataHeader.ValueIsObject || Environment.TickCount64 < _nextMs)
            return;
        if (record.CalculateHeapMemorySize() is not (> BytesMax and long bytes))
            return;
        _nextMs = Environment.TickCount64 + RestMs;
        string key = Encoding.UTF8.GetString(record.Key[..Math.Min(record.Key.Length, ShownMax)]);
        EngineLog.LargeCollection(
            logger,
            JavaScriptEncoder.UnsafeRelaxedJsonEscaping.Encode(key),
            database,
            bytes >> 10
        );
    }
}
