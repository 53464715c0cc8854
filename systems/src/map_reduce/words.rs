//! Texts: cut into chunks, counted, and shared out among reducers.

pub use netsplit_runtime::clients::map_reduce::Counts;

/// How many words a chunk has.
const WORDS_PER_CHUNK: usize = 8;

/// The chunks of a text, in order: the same text gives the same chunks, so that a chunk's number names it.
pub(super) fn split_into_chunks(text: &str) -> Vec<String> {
    let words: Vec<&str> = text.split_whitespace().collect();
    words.chunks(WORDS_PER_CHUNK).map(|words| words.join(" ")).collect()
}

/// How often each word occurs in a chunk.
pub(super) fn count_words(chunk: &str) -> Counts {
    chunk.split_whitespace().fold(Counts::new(), |mut counts, word| {
        *counts.entry(word.to_owned()).or_default() += 1;
        counts
    })
}

/// What each of `reducer_count` is to count of these: every word is counted by one of them.
pub(super) fn partition_counts(counts: Counts, reducer_count: usize) -> Vec<Counts> {
    let mut partitions = vec![Counts::new(); reducer_count];
    for (word, count) in counts {
        partitions[crc32fast::hash(word.as_bytes()) as usize % reducer_count].insert(word, count);
    }
    partitions
}

/// The sum of many counts.
pub(super) fn sum_counts<'c>(partial_counts: impl IntoIterator<Item = &'c Counts>) -> Counts {
    partial_counts.into_iter().flatten().fold(Counts::new(), |mut sum, (word, count)| {
        *sum.entry(word.clone()).or_default() += count;
        sum
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{count_words, partition_counts, split_into_chunks, sum_counts};

    proptest! {
        #[test]
        fn the_shares_of_all_chunks_come_to_the_words_of_the_text(text in "([a-f]{1,2} ){0,60}", reducers in 1_usize..7) {
            let shared: Vec<_> = split_into_chunks(&text).iter().flat_map(|chunk| partition_counts(count_words(chunk), reducers)).collect();
            prop_assert_eq!(sum_counts(&shared), count_words(&text));
        }
    }
}
