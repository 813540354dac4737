using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Rum.KeyValue.Engine;
using Tsavorite.core;

namespace Rum.Tests;

/// <summary>Garnet's private members are named in one place, and a missing one is found at the start.</summary>
public sealed partial class InternalsTests
{
    [Fact]
    public void Every_member_is_bound() => Assert.InRange(Internals.Verify(), 50, 100);

    [Fact]
    public void A_missing_member_is_found_before_its_first_use() =>
        Assert.Throws<MissingFieldException>(() => Internals.BindAccessors(typeof(Planted)));

    [Fact]
    public void The_version_is_pinned_and_no_other_file_names_a_member()
    {
        string root = Repository.Root;
        Assert.Contains(
            $"\"Microsoft.Garnet\" Version=\"[{Internals.Version}]\"",
            File.ReadAllText(Path.Combine(root, "Directory.Packages.props"))
        );
        Assert.Equal(
            ["Internals", "SessionState"],
            Directory
                .GetFiles(Path.Combine(root, "apps/kvs"), "*.cs", SearchOption.AllDirectories)
                .Where(static file => ByName().IsMatch(File.ReadAllText(file)))
                .Select(static file => Path.GetFileName(file).Split('.')[0])
                .Distinct()
                .Order()
        );
    }

    [GeneratedRegex(@"UnsafeAccessor|BindingFlags|\.Get(Field|Method|Property|Constructor)s?\(")]
    private static partial Regex ByName();

    private static class Planted
    {
        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "renamed")]
        public static extern ref long Renamed(LightEpoch epoch);
    }
}
