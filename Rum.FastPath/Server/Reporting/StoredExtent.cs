using Rum.Core;

namespace Rum.FastPath.Server;

/// <summary>An extent that holds pages.</summary>
/// <param name="Segment">Its segment.</param>
/// <param name="Extent">Its number in the segment.</param>
/// <param name="Newest">No page of the segment here is newer.</param>
internal readonly record struct StoredExtent(SegmentId Segment, uint Extent, PageVersion Newest);
