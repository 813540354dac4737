using Rum.FastPath.Drivers.Dpdk;

namespace Rum.Unit.Tests.Dpdk;

/// <summary>A librum_dpdk.so that isn't there, or can't be used, is said with the cause and the next step.</summary>
public sealed class LibraryTests
{
    [Fact]
    public void What_is_broken_is_said_in_the_loader_s_words_also_when_other_places_have_nothing()
    {
        string file = Path.GetTempFileName();
        File.WriteAllText(
            file,
            "no library, but long enough to be looked at as one by whoever loads it into a process"
        );
        try
        {
            Assert.Equal(0, DpdkLibrary.Open([file, "librum_nowhere.so"], out string why));
            Assert.Contains($"{file}: ", why);
            Assert.Contains("apt-get install dpdk", why);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public void What_is_missing_is_said_with_the_place_that_was_named_or_how_to_get_it()
    {
        Assert.Equal(0, DpdkLibrary.Open(["/nowhere/librum_dpdk.so"], out string named));
        Assert.Contains("/nowhere/librum_dpdk.so, which RUM_DPDK_LIBRARY names, does not exist", named);
        Assert.Equal(0, DpdkLibrary.Open(["/nowhere/librum_dpdk.so", "librum_nowhere.so"], out string missing));
        Assert.Contains("apt-get install libdpdk-dev dpdk && make", missing);
    }
}
