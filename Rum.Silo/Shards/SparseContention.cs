using Rum.Core;
using Rum.Core.Council;

namespace Rum.Silo.Council;

/// <summary>
/// An allocation, a further copy or a handover is refused for lack of capacity only after the silos in its way have
/// given back the unused part of their reservations for sparse pages. Until then the leader answers Pending, and
/// the client asks again.
/// </summary>
internal sealed class SparseContention(SeatState seat)
{
    // Less than the time for which a silo keeps its reservation small (SparseBudget).
    private const long FreshNs = 1_000_000_000;

    private readonly Dictionary<SiloId, long> _trimmedNs = [];

    /// <summary>Notes a reservation that leaves at most a small part unused.</summary>
    public void Learn(ReserveSparse reserve)
    {
        if (reserve.Wanted - reserve.Used <= ReserveSparse.StepBytes)
            _trimmedNs[reserve.Silo] = seat.NowNs;
        else
            _trimmedNs.Remove(reserve.Silo);
    }

    public Result Explain(Command command, Result result, Func<Member, bool> responds) =>
        result.Error == RumError.OutOfMemory
        && seat.Machine.ContendedSilos.Any(silo =>
            responds(silo) && (!_trimmedNs.TryGetValue(silo.Id, out long atNs) || seat.NowNs - atNs > FreshNs)
        )
            ? result with
            {
                Error = RumError.Pending,
                // Their figures count whole reservations as data.
                Message = command is Configure or SetCopies or HandOver
                    ? "the silos are measuring their files and sparse segments"
                    : result.Message,
            }
            : result;
}
