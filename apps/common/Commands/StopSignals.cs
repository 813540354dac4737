using System.Runtime.InteropServices;

namespace Rum.Cli.Commands;

/// <summary>
/// A token that SIGINT and SIGTERM cancel; a second signal ends the process at once. Made before anything else is
/// begun, so that no moment is without it.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private readonly CancellationTokenSource _stop = new();

    // Kept referenced: a collected registration is undone, and the signal would kill the process.
    private readonly PosixSignalRegistration[] _registrations;

    public StopSignals() =>
        _registrations = [
            PosixSignalRegistration.Create(PosixSignal.SIGINT, OnSignal),
            PosixSignalRegistration.Create(PosixSignal.SIGTERM, OnSignal),
        ];

    public CancellationToken Token => _stop.Token;

    // The source itself isn't disposed: a signal may be on its way here, and nothing awaits one that has no timer.
    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in _registrations)
            registration.Dispose();
    }

    private void OnSignal(PosixSignalContext context)
    {
        if (_stop.IsCancellationRequested)
            return;
        context.Cancel = true;
        _stop.Cancel();
    }
}
