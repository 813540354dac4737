using System.Diagnostics;

namespace Rum.Native.Tests;

public sealed class PreloadSettingTests
{
    [Theory]
    [InlineData("4096", true)]
    [InlineData("128Ki", true)]
    [InlineData("1GiB", true)]
    [InlineData("4i", false)]
    [InlineData("17179869184G", false)]
    [InlineData("99999999999999999999", false)]
    public async Task A_size_is_accepted_or_refused_by_name(string size, bool valid)
    {
        var start = new ProcessStartInfo("/bin/true") { RedirectStandardError = true };
        start.Environment["LD_PRELOAD"] = Path.Combine(
            NativePrograms.Root,
            "artifacts/native/linux-x64/librum-preload.so"
        );
        start.Environment["RUM_RUN_AT_LEAST"] = size;
        using Process program = Process.Start(start)!;
        string errors = await program.StandardError.ReadToEndAsync();
        await program.WaitForExitAsync();
        Assert.Equal((valid ? 0 : 2, !valid), (program.ExitCode, errors.Contains($"RUM_RUN_AT_LEAST is '{size}'")));
    }
}
