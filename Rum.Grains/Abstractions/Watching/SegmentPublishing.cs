using Orleans.CodeGeneration;

namespace Rum.Grains.Watching;

// Between silos, which publish on behalf of programs. Aliases and ids are protocol: add, never change.

/// <summary>The grain of a name, keyed as <see cref="ISegmentGrain"/>. The name need not have a segment.</summary>
[Alias("rum.IPublishedSegment")]
[Version(1)]
internal interface IPublishedSegment : IGrainWithStringKey
{
    /// <summary>Makes a draft the name's segment, and announces it to the watchers.</summary>
    [Alias("Publish")]
    Task<SegmentReply> PublishAsync(PublishSegment call);
}

/// <summary>A <see cref="Core.Council.PublishDraft"/> and its request id.</summary>
[GenerateSerializer, Immutable, Alias("rum.PublishSegment")]
internal sealed record PublishSegment(
    [property: Id(0)] RequestMark Mark,
    [property: Id(1)] ulong Draft,
    [property: Id(2)] ulong BaseSegment,
    [property: Id(3)] ulong BaseToken,
    [property: Id(4)] string? Name,
    [property: Id(5)] byte Kind
);
