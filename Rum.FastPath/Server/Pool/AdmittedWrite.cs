using Rum.FastPath.Direct;

namespace Rum.FastPath.Server.Pool;

/// <summary>A place that a write was admitted to.</summary>
internal readonly unsafe struct AdmittedWrite(ReplicaSegment* segment, ExtentRecord* extent, int page, PageEntry* entry)
{
    public readonly int Page = page;
    public readonly ReplicaSegment* Segment = segment;
    public readonly ExtentRecord* Extent = extent;
    public readonly PageEntry* Entry = entry;
}
