namespace Rum.Native.Tests;

/// <summary>The programs of programs/references.c.</summary>
public sealed class KernelReferenceTests(NativePrograms programs)
{
    // The program's probe of the kernel has failed.
    private const int Unsupported = 77;

    public static MatrixTheoryData<string, string> Cases { get; } =
        new(
            ["splices", "sends_without_a_copy", "registers_a_buffer", "gets_no_huge_pages", "transfers_directly"],
            ["move", "copy"]
        );

    [Theory]
    [MemberData(nameof(Cases))]
    public void Eviction_changes_no_transfer(string test, string pager)
    {
        if ((test, pager) == ("transfers_directly", "move"))
            Needs.FaultsInSystemCalls();
        (int code, string output) = programs.RunTest("references", test, ("RUM_PAGER", pager));
        SkipIfUnsupported(programs, test, code);
        Assert.True(code == 0 && output.Contains($"ok {test}"), output);
    }

    /// <summary>Skips only if the probe fails without RUM too.</summary>
    internal static void SkipIfUnsupported(NativePrograms programs, string test, int code)
    {
        string probe = test == "gets_no_huge_pages" ? "registers_a_buffer" : test;
        if (code == Unsupported && programs.Run([], "references.dynamic", probe) is (Unsupported, var output))
            Assert.Skip(output);
    }
}
