namespace Rum.Native.Tests;

/// <summary>The programs of programs/files.c.</summary>
public sealed class FileTests(NativePrograms programs)
{
    private static readonly (string Name, string Value)[][] Ways =
    [
        [],
        [("RUM_TRANSPORT", "udp")],
        [("RUM_TRANSPORT", "udp"), ("RUM_UDP_PAYLOAD", "1344")],
        [("RUM_FAULT", "inline")],
    ];

    private static readonly string[] All =
    [
        "reads_what_was_written",
        "reads_zeros_where_nothing_is",
        "goes_on_from_one_end_to_the_next",
        "serves_threads_that_wait_and_threads_that_are_told",
        "ends_while_files_are_in_use",
        "has_thousands_of_files",
        "says_what_is_wrong",
    ];

    public static TheoryData<string, int> Programs()
    {
        var data = new TheoryData<string, int>();
        for (int way = 0; way < Ways.Length; way++)
            foreach (string test in way == 0 ? All : All[..5])
                data.Add(test, way);
        return data;
    }

    [Theory]
    [MemberData(nameof(Programs))]
    public void Files(string test, int way)
    {
        (int code, string output) = programs.RunTest("files", test, Ways[way]);
        Assert.True(code == 0 && output.Contains($"ok {test}"), output);
    }
}
