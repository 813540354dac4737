using Rum.Core;

namespace Rum.Pager.Files;

/// <summary>
/// A page of the table, or the header, as it is to be on the silos. Changes count up; one write at a time takes along
/// all that there are, so that many who wait for theirs wait for few writes.
/// </summary>
internal sealed class TablePage(long page)
{
    /// <summary>Its page of the segment.</summary>
    public long Page => page;

    public byte[] Image { get; } = new byte[Layout.PageSize];

    /// <summary>The last change.</summary>
    public long Changed { get; private set; }

    /// <summary>All changes up to this one are on the silos.</summary>
    public long Written { get; private set; }

    /// <summary>The changes up to this one that are not were refused, by <see cref="Error"/>.</summary>
    public long Refused { get; private set; }

    public PageStatus Error { get; private set; }

    /// <summary>The change that the write under way takes along; 0: there is none.</summary>
    public long UnderWay { get; private set; }

    /// <summary>The image was changed, or is to be written again.</summary>
    public long Change() => ++Changed;

    public void Begin() => UnderWay = Changed;

    public void End(PageStatus status)
    {
        if (status == PageStatus.Ok)
            Written = UnderWay;
        else
            (Refused, Error) = (UnderWay, status);
        UnderWay = 0;
    }
}
