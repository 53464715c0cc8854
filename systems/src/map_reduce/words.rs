//! Splits a text into chunks, counts the words, and partitions the counts among reducers.

pub use netsplit_runtime::clients::map_reduce::WordCounts;

/// The maximum number of words in a chunk.
const WORDS_PER_CHUNK: usize = 8;

/// Splits `text` into chunks. The split is deterministic, so a chunk's index identifies the chunk.
pub(super) fn split_into_chunks(text: &str) -> Vec<String> {
    let words: Vec<&str> = text.split_whitespace().collect();
    words.chunks(WORDS_PER_CHUNK).map(|words| words.join(" ")).collect()
}

/// Counts the occurrences of each word in a chunk.
pub(super) fn count_words(chunk: &str) -> WordCounts {
    chunk.split_whitespace().fold(WordCounts::new(), |mut counts, word| {
        *counts.entry(word.to_owned()).or_default() += 1;
        counts
    })
}

/// Partitions `counts` among the reducers by hashing each word, so that exactly one reducer counts each word.
pub(super) fn partition_counts(counts: WordCounts, reducer_count: usize) -> Vec<WordCounts> {
    let mut partitions = vec![WordCounts::new(); reducer_count];
    for (word, count) in counts {
        partitions[crc32fast::hash(word.as_bytes()) as usize % reducer_count].insert(word, count);
    }
    partitions
}

/// Adds up several sets of word counts.
pub(super) fn sum_counts<'c>(partial_counts: impl IntoIterator<Item = &'c WordCounts>) -> WordCounts {
    partial_counts.into_iter().flatten().fold(WordCounts::new(), |mut sum, (word, count)| {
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
        fn partitioned_chunk_counts_sum_to_the_word_counts_of_the_text(text in "([a-f]{1,2} ){0,60}", reducer_count in 1_usize..7) {
            let partitions: Vec<_> = split_into_chunks(&text).iter().flat_map(|chunk| partition_counts(count_words(chunk), reducer_count)).collect();
            prop_assert_eq!(sum_counts(&partitions), count_words(&text));
        }
    }
}
