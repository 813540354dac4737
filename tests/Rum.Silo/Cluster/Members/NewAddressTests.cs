using Rum.Core;
using Rum.Core.Council;
using Rum.Silo.Reporting;

namespace Rum.Cluster.Tests.Council;

/// <summary>
/// Seats are disks: they find each other at whatever addresses the machines file names, and nobody else.
/// </summary>
public sealed class NewAddressTests : SeatTests
{
    [Fact]
    public void A_council_whose_silos_all_have_other_addresses_forms_again()
    {
        Place[] silos = [Found(), default!, default!];
        for (int i = 1; i < 3; i++)
            silos[i] = Join(silos[0], i + 1);
        Until(
            () => Report(silos[0]).Council.Count(static seat => seat.Role != "candidate") == 3,
            "three seats are the council"
        );
        Place stranger = Found(9);
        ulong before = stranger.Seat.Counters.Decree;

        foreach (Place silo in silos)
            silo.Restart($"127.0.1.1:{silo.Number}");
        Until(() => silos.Any(static silo => silo.Seat.LeadsHere), "the council leads");
        Place leader = silos.First(static silo => silo.Seat.LeadsHere);
        Assert.NotEqual(default, Open(leader, 1));
        // Another cluster at an address of the file takes no part, and isn't disturbed.
        Assert.True(stranger.Seat.LeadsHere);
        Assert.Equal(before, stranger.Seat.Counters.Decree);
    }

    // As where they have no names of their own.
    [Fact]
    public void A_silo_that_comes_under_another_name_with_its_disk_is_no_second_one()
    {
        Place first = Found(),
            second = Join(first, 2);
        second.Restart("127.0.1.1:2");
        SiloId now = Offer(first, second);
        (first.Seat.OwnSilo, first.Listens) = (new SiloId(1), true);
        Pass(10 * Second);
        ClusterReport report = Report(first);
        Assert.Equal("left", report.Silos.Single(static silo => silo.Name == "127.0.0.1:2").State);
        Assert.NotEqual("left", report.Silos.Single(silo => silo.Id == now.Value).State);
    }
}
