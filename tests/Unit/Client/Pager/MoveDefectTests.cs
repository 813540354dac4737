using Rum.Core;

namespace Rum.Unit.Tests.Pager;

public sealed class MoveDefectTests
{
    [Theory]
    [InlineData("", 3)]
    [InlineData("5.14.0-503.el9.x86_64", 3)]
    [InlineData("6.8.0-45-generic", 3)]
    [InlineData("6.12.36", 3)]
    [InlineData("6.12.37\n", 2)]
    [InlineData("6.12.43+deb13-amd64", 1)]
    [InlineData("6.12.118", 0)]
    [InlineData("6.14.200", 3)]
    [InlineData("6.16-amd64", 2)]
    [InlineData("6.18.63.1-microsoft-standard-WSL2", 0)]
    [InlineData("7.3.3", 1)]
    [InlineData("7.4.0", 0)]
    [InlineData("10.0.0", 0)]
    public void A_kernel_has_the_defects_that_were_fixed_after_it(string release, int defects) =>
        Assert.Equal(MoveDefect.All.TakeLast(defects), MoveDefect.All.Where(defect => defect.Affects(release)));

    [Theory]
    [InlineData("6.8.0", "Filename Type\n/swap.img file\n", true)]
    [InlineData("6.8.0", "Filename Type\n", false)]
    [InlineData("6.8.0", "", false)]
    [InlineData("6.16.0", "Filename Type\n/swap.img file\n", false)]
    public void Only_swap_on_an_affected_kernel_forbids_moves(string release, string swaps, bool forbids) =>
        Assert.Equal(forbids, MoveDefect.ForbidsMoves(release, swaps));
}
