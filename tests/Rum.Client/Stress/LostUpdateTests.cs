using Rum.Core;
using Rum.LostUpdate;
using Rum.Pager;
using Rum.Pager.Paging;

namespace Rum.Stress.Tests;

/// <summary>
/// A short run of the stress in each mode, and the proof that it would notice. The program itself runs for any length:
/// <c>dotnet run --project tests/Rum.Client/Stress/LostUpdate -- --seconds 30</c>.
/// </summary>
[NeedsFaultsInSystemCalls]
public sealed class LostUpdateTests
{
    // Fewer would prove nothing.
    private const int PagesMin = 1000;

    [Theory]
    [InlineData(PagerMode.Move, 0, 0), SoakData(PagerMode.Move, 60, 0), InlineData(PagerMode.Copy, 60, 0)]
    [InlineData(PagerMode.Copy, 0, 1), InlineData(PagerMode.Move, 60, 4)]
    internal void No_update_is_lost(PagerMode mode, long delayUs, int workers)
    {
        using LostUpdateStress stress = new(
            new StressOptions
            {
                Seconds = Soak.Or(2, 20),
                Mode = mode,
                DelayUs = delayUs,
                Workers = workers,
                Seed = 42,
                PagesMin = PagesMin,
            }
        );
        PagerFixture.Require(mode);
        Assert.True(stress.Run() == RumError.None, stress.Skipped);
        Assert.Null(stress.Violation);
        Assert.Equal(workers, stress.Statistics!.Workers);
        Assert.True(
            stress.Statistics.Evictions > PagesMin,
            $"only {stress.Statistics.Evictions} evictions: the run proves nothing"
        );
        Assert.True(
            stress.Statistics.WriteBacks > PagesMin,
            $"only {stress.Statistics.WriteBacks} write-backs: the run proves nothing"
        );
    }

    [Theory]
    [InlineData(PagerMode.Move)]
    [InlineData(PagerMode.Copy)]
    internal void No_update_is_lost_when_pages_land_in_lent_buffers(PagerMode mode)
    {
        using LostUpdateStress stress = new(
            new StressOptions
            {
                Seconds = Soak.Or(2, 20),
                Mode = mode,
                Lends = 32,
                Seed = 43,
                PagesMin = PagesMin,
            }
        );
        PagerFixture.Require(mode);
        Assert.True(stress.Run() == RumError.None, stress.Skipped);
        Assert.Null(stress.Violation);
        Assert.True(
            stress.Landed > PagesMin,
            $"only {stress.Landed} pages landed in lent buffers: the run proves nothing"
        );
        Assert.True(
            stress.Statistics!.WriteBacks > PagesMin,
            $"only {stress.Statistics.WriteBacks} write-backs: the run proves nothing"
        );
    }

    [Theory]
    [SoakData(PagerMode.Move, 2, false)]
    [InlineData(PagerMode.Copy, 4, false)]
    [InlineData(PagerMode.Move, 4, true)]
    [InlineData(PagerMode.Move, 16, false)]
    [Trait("kind", "long")]
    internal void No_update_is_lost_while_engines_start_and_share_the_cache(PagerMode mode, int engines, bool first)
    {
        using LostUpdateStress stress = new(
            new StressOptions
            {
                Seconds = Soak.Or(2, 20),
                Mode = mode,
                Engines = engines,
                EnginesFirst = first,
                Workers = first ? 0 : 2,
                Lends = 32,
                Seed = 44,
                PagesMin = PagesMin,
            }
        );
        PagerFixture.Require(mode);
        Assert.True(stress.Run() == RumError.None, stress.Skipped);
        Assert.Null(stress.Violation);
        Assert.Equal(engines, stress.Statistics!.Engines);
        Assert.InRange(stress.Statistics.WriteBacks, PagesMin, long.MaxValue);
    }

    [Theory]
    [InlineData(PagerDefect.AbsentAtMoveOut)]
    [InlineData(PagerDefect.ShortHash)]
    internal void A_broken_evictor_is_caught(PagerDefect defect)
    {
        using LostUpdateStress stress = new(
            new StressOptions
            {
                Seconds = 300,
                Mode = PagerMode.Move,
                Defect = defect,
                DelayUs = 1000,
                Seed = 42,
            }
        );
        PagerFixture.Require(PagerMode.Move);
        Assert.True(stress.Run() == RumError.None, stress.Skipped);
        Assert.NotNull(stress.Violation);
    }
}
