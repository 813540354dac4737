using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// The record of a scan, for one try to copy it. Where the key's entry in the index changes during the first try, as
/// the read cache makes it, Garnet 2.2.13 tries on with the old entry and takes room each time, without end. Each try
/// asks for the record's sizes, and so the second is ended here by <see cref="RetryException"/>.
/// </summary>
internal sealed unsafe class CopiedRecord(ITsavoriteScanIterator scan) : ISourceLogRecord
{
    private bool _isTried;

    public long PhysicalAddress => scan.PhysicalAddress;

    public ref RecordInfo InfoRef => ref scan.InfoRef;

    public RecordInfo Info => scan.Info;

    public RecordDataHeader DataHeader => scan.DataHeader;

    public byte RecordType => scan.RecordType;

    public ReadOnlySpan<byte> Namespace => scan.Namespace;

    public ObjectIdMap ObjectIdMap => scan.ObjectIdMap;

    public bool IsSet => scan.IsSet;

    public ReadOnlySpan<byte> Key => scan.Key;

    public bool IsPinnedKey => scan.IsPinnedKey;

    public byte* PinnedKeyPointer => scan.PinnedKeyPointer;

    public OverflowByteArray KeyOverflow
    {
        get => scan.KeyOverflow;
        set => scan.KeyOverflow = value;
    }

    public Span<byte> ValueSpan => scan.ValueSpan;

    public IHeapObject ValueObject => scan.ValueObject;

    public bool IsPinnedValue => scan.IsPinnedValue;

    public byte* PinnedValuePointer => scan.PinnedValuePointer;

    public OverflowByteArray ValueOverflow
    {
        get => scan.ValueOverflow;
        set => scan.ValueOverflow = value;
    }

    public SpanByteAndMemory ValueSpanByteAndMemory => scan.ValueSpanByteAndMemory;

    public long ETag => scan.ETag;

    public long Expiration => scan.Expiration;

    public bool IsMemoryLogRecord => scan.IsMemoryLogRecord;

    public bool IsDiskLogRecord => scan.IsDiskLogRecord;

    public int AllocatedSize => scan.AllocatedSize;

    public int ActualSize => scan.ActualSize;

    public bool IsPinned => scan.IsPinned;

    public bool IsEmpty => scan.IsEmpty;

    public ReadOnlySpan<byte> KeyBytes => scan.KeyBytes;

    public bool HasNamespace => scan.HasNamespace;

    public ReadOnlySpan<byte> NamespaceBytes => scan.NamespaceBytes;

    /// <summary>Before each call that copies it.</summary>
    public void BeginTry() => _isTried = false;

    public RecordFieldInfo GetRecordFieldInfo()
    {
        if (_isTried)
            throw new RetryException();
        _isTried = true;
        return scan.GetRecordFieldInfo();
    }

    public void ClearValueIfHeap() => scan.ClearValueIfHeap();

    public ref LogRecord AsMemoryLogRecordRef() => ref scan.AsMemoryLogRecordRef();

    public ref DiskLogRecord AsDiskLogRecordRef() => ref scan.AsDiskLogRecordRef();

    public long CalculateHeapMemorySize() => scan.CalculateHeapMemorySize();

    /// <summary>Nothing was copied: the caller begins anew.</summary>
    public sealed class RetryException : Exception;
}
