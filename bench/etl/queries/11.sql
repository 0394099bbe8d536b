from read_csv('$input/trips.csv', header = true, auto_detect = false, columns = {
    id: 'bigint', vendor: 'text', pickup: 'timestamp', dropoff: 'timestamp', passengers: 'bigint', distance: 'double',
    latitude: 'double', longitude: 'double', fare: 'double', card: 'boolean', address: 'text'})
where distance > 0
