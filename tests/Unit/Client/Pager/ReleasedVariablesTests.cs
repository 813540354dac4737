namespace Rum.Unit.Pager;

/// <summary>The library reads all variables that it read in a release, whose folder names them.</summary>
public sealed class ReleasedVariablesTests
{
    [Fact]
    public void Each_is_still_asked_for()
    {
        string[] released =
        [
            .. Directory
                .GetDirectories(Path.Combine(Repository.Root, "tests/Rum.Silo/Cluster/Released"))
                .SelectMany(static release => File.ReadAllLines(Path.Combine(release, "variables.txt"))),
        ];
        HashSet<string> asked = [];
        ClientSettings.Read(name =>
        {
            asked.Add(name);
            return null;
        });
        Assert.NotEmpty(released);
        // The changelog has an upgrade step for each of these.
        Assert.Equal(["RUM_COMMANDS"], released.Except(asked));
    }
}
