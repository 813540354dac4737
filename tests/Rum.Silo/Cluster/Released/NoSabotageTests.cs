using System.Reflection;
using System.Text;
using Rum.Core;
using Rum.FastPath.Server;
using Rum.Silo.Council;

namespace Rum.Cluster.Tests.Released;

/// <summary>What is released cannot be told to lose data. This test assembly does not enable planted defects.</summary>
public sealed class NoSabotageTests
{
    [Fact]
    public void Every_defect_option_reads_as_none()
    {
        PropertyInfo[] options =
        [
            .. from library in (Assembly[])
                [typeof(PageServer).Assembly, typeof(SeatDrive).Assembly, Assembly.Load("Rum.Pager")]
            from type in library.GetTypes()
            from property in type.GetProperties()
            where property.PropertyType.IsEnum && property.PropertyType.Name.EndsWith("Defect")
            select property,
        ];
        Assert.True(options.Length >= 7, $"only {options.Length} options were found");
        Assert.All(options, static option =>
        {
            object owner = System.Runtime.CompilerServices.RuntimeHelpers.GetUninitializedObject(option.DeclaringType!);
            option.SetValue(owner, Enum.ToObject(option.PropertyType, 1));
            Assert.Equal("None", option.GetValue(owner)!.ToString());
        });
    }

    [Fact]
    public void Only_tests_enable_them() =>
        Assert.DoesNotContain(
            ((string[])["Rum.*", "apps", "bench"])
                .SelectMany(static folder => Directory.GetDirectories(Repository.Root, folder))
                .SelectMany(static folder => Directory.GetFiles(folder, "*.cs", SearchOption.AllDirectories)),
            static file => File.ReadAllText(file).Contains($"{nameof(PlantedDefects)}.{nameof(PlantedDefects.Enabled)}")
        );

    [Theory]
    [InlineData("RUM_FAULT_TIMEOUT", true)]
    [InlineData("RUM_TEST_DEFECT", false)]
    public void The_native_library_names_only_real_variables(string variable, bool named)
    {
        byte[] library = File.ReadAllBytes(Path.Combine(AppContext.BaseDirectory, "librum.so"));
        Assert.Equal(
            named,
            library.AsSpan().IndexOf(Encoding.Unicode.GetBytes(variable)) >= 0
                || library.AsSpan().IndexOf(Encoding.ASCII.GetBytes(variable)) >= 0
        );
    }
}
