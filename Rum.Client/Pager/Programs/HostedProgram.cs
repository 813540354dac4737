using Rum.Core;
using Rum.Pager.Session;

namespace Rum.Pager.Programs;

/// <summary>
/// Does for a program in C what apps/common does for a server: its log, its name, its web pages and its stop. Members
/// throw <see cref="CallException"/>.
/// </summary>
internal sealed class HostedProgram
{
    private const int Failed = 1;

    private readonly ProgramSettings _settings;

    /// <summary>From now on the library goes by these settings, and its messages are lines of the log.</summary>
    public HostedProgram(ProgramSettings settings)
    {
        _settings = settings;
        settings.TellLibrary();
        // What the library says at that level is errors; at the others its messages aren't told apart.
        Host.Log = message => Log(settings.LogLevel == "error" ? "error" : "warn", null, message);
    }

    /// <summary>Whether it is run as a server: it needs the silos then, and logs its start and its stop.</summary>
    public bool IsServer => _settings.Name.Length > 0 || _settings.Http is not null;

    private string Title => _settings.Name.Length > 0 ? _settings.Name : _settings.Program;

    /// <summary>
    /// Takes its name, then its address: who ends gives back both together, so a standby may have the same of each.
    /// </summary>
    public void Serve(RumRuntime runtime)
    {
        runtime.Council.Expiring = EndNow;
        runtime.Council.SegmentRevoked += _ => EndNow();
        if (_settings.Name.Length > 0)
            TakeName(runtime);
        if (_settings.Http is { } address)
        {
            string why = "";
            var pages = new ProgramPages(_settings, runtime);
            if (Workers.Of(apart: true).Run(() => WebListener.Open(address, pages.Answer, out why)) is null)
                throw new CallException(
                    RumError.BadConfiguration,
                    $"cannot listen on HTTP address {address}: {why}. Choose another with --http, or --http off"
                );
        }
        Inform("Serves", $"{Title} runs{(_settings.Http is null ? "" : $", with HTTP endpoints at {_settings.Http}")}");
    }

    /// <summary>
    /// Writes named segments back, and has the session end with the process. Until then its memory can be used.
    /// </summary>
    public void Stop(RumRuntime? runtime)
    {
        if (IsServer)
            Inform("Stops", "stopping: flushing to the silos; a second signal exits at once");
        runtime?.FlushNamed();
        runtime?.EndAtExit();
    }

    // One that was killed has the name until its lease is over; one that lives keeps it.
    private void TakeName(RumRuntime runtime)
    {
        string name = $"{_settings.Program}/{_settings.Name}";
        TimeSpan leases = 2 * runtime.Settings.Lease;
        string? holder = ProgramName.Take(runtime.Council, name, _settings.Standby ? TimeSpan.Zero : leases);
        if (holder is null)
            return;
        if (!_settings.Standby)
        {
            throw new CallException(
                RumError.SegmentBusy,
                $"another {_settings.Program} has the name '{_settings.Name}': {holder}. Start this "
                    + $"one with --standby to take over when that one exits, or with another --name"
            );
        }
        Inform("StandsBy", $"standing by until the other {_settings.Program} of {_settings.Name} exits: {holder}");
        ProgramName.Take(runtime.Council, name, TimeSpan.MaxValue);
    }

    // Its memory is gone, and its name may be another's: it must do nothing more.
    private void EndNow()
    {
        Host.WriteLine(
            $"{_settings.Program}: the session's lease expired or its key was refused (see above), and "
                + "another process may have taken over its name. Restart it, or run one with --standby"
        );
        LibC.Exit(Failed);
    }

    private void Inform(string what, string message)
    {
        if (_settings.LogLevel is "info" or "debug")
            Log("info", what, message);
    }

    private void Log(string level, string? what, string message)
    {
        var line = new LogLine(DateTimeOffset.UtcNow, level, "Rum.Programs", what, message);
        Host.WriteLine(_settings.LogJson ? line.ToJson() : line.ToText());
    }
}
